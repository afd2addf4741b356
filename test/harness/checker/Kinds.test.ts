/** A kind of finding without a declaration gets no explanation in reports, and counts as "not valid". */
import { globSync, readFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Kinds from "../../../src/harness/checker/Kinds.ts"
import { root } from "../../process/Executable.ts"

/** Matches the name of an anomaly, the first argument of a `report`, and a constant `kind`. It misses computed names. */
const literalKind = /(?:\bname: |\breport(?:Values)?\(\s*|\bkind = )["`](?<name>[\w-]+)["`:]/g

it("every kind of finding that a checker names literally is declared", () => {
  const sources = globSync(`${root}src/harness/checker/**/*.ts`).map((path) => readFileSync(path, "utf8"))
  const names = sources.flatMap((text) => [...text.matchAll(literalKind)].map(({ groups }) => groups?.["name"] ?? ""))
  assert.includeMembers(names, ["stale-read", "unanswered", "lost", "shared-state"])
  assert.deepStrictEqual(
    names.filter((name) => Kinds.meaning(name) === undefined),
    []
  )
})
