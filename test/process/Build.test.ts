import { mkdirSync, utimesSync, writeFileSync } from "node:fs"
import { dirname } from "node:path"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertCurrent, executable, library } from "./Build.ts"
import { emptyFolder, live } from "./Executable.ts"

/** A project with these files, each last changed at the given second. */
const project = (files: Record<string, number>) =>
  Effect.map(emptyFolder, (root) => {
    for (const [name, seconds] of Object.entries(files)) {
      mkdirSync(dirname(`${root}/${name}`), { recursive: true })
      writeFileSync(`${root}/${name}`, "")
      utimesSync(`${root}/${name}`, seconds, seconds)
    }
    return root
  })

describe("the build that tests use", () => {
  it.live.each([
    ["is missing", { "src/a.ts": 1 }, /no dist\/maelstrom-gossip.cjs.*npm run build/],
    ["is older than a source", { "src/a.ts": 1, [executable]: 2, "src/b/c/d.py": 3 }, /src\/b\/c\/d.py.*npm run build/]
  ] as const)("an executable that %s is refused, with the command that builds it", ([, files, message]) =>
    live(Effect.map(project(files), (root) => assert.throws(() => assertCurrent(root, executable), message)))
  )

  it.live("a library build older than its sources is refused, even if the executable is up to date", () =>
    live(
      Effect.map(project({ [library]: 1, "src/a.ts": 2, [executable]: 3 }), (root) => {
        assertCurrent(root, executable)
        assert.throws(() => assertCurrent(root, library), /dist\/lib.*src\/a.ts.*npm run build/)
      })
    )
  )

  it.live.each(["src/.a.ts.swp", "src/a.ts~", "src/__pycache__/a.pyc", "test/a.ts"])(
    "a build as old as its sources is current, even if %s is newer",
    (name) =>
      live(
        Effect.map(project({ "src/a.ts": 1, [executable]: 1, [name]: 2 }), (root) =>
          assert.doesNotThrow(() => assertCurrent(root, executable))
        )
      )
  )
})
