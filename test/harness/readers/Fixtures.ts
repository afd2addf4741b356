/**
 * Histories for the tests of `judge`, and helpers that read them.
 */
import { readFileSync } from "node:fs"
import { gunzipSync } from "node:zlib"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Invalid from "../../../src/harness/readers/Invalid.ts"
import type { Cluster } from "../../../src/harness/readers/Jepsen.ts"
import * as Reader from "../../../src/harness/readers/Reader.ts"
import * as Restore from "../../../src/harness/readers/Restore.ts"
import type * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { root } from "../../process/Executable.ts"

const folder = `${root}/test/harness/readers/maelstrom`

/** The histories that Maelstrom wrote, with its verdicts: see `maelstrom/README.md`. */
export const maelstromHistories = readFileSync(`${folder}/index.tsv`, "utf8")
  .trim()
  .split("\n")
  .slice(1)
  .map((line) => {
    const [file = "", workload = "", model = "-", valid] = line.split("\t")
    return { file, path: `${folder}/${file}`, workload, model, valid: valid === "true" }
  })

/** The text of one of Maelstrom's histories. */
export const maelstromHistory = (name: string): string =>
  gunzipSync(readFileSync(`${folder}/${name}.edn.gz`)).toString()

/** An event of a Jepsen history, as a line of EDN. */
export const event = (process: number | string, type: string, f: string, value: string, more = ""): string =>
  `{:type :${type}, :process ${process}, :f :${f}, :value ${value}${more === "" ? "" : `, ${more}`}}\n`

/** An invocation and its successful completion. */
export const ok = (process: number, f: string, value: string, result = value, more = ""): string =>
  event(process, "invoke", f, value, more) + event(process, "ok", f, result, more)

interface Options {
  readonly workload?: Workloads.Name
  readonly cluster?: Cluster
  /** How many bytes arrive at a time. Default: all. */
  readonly chunkBytes?: number
}

/** Reads a history. It fails with the formatted error. */
export const read = Effect.fnUntraced(function* (contents: string | Uint8Array, options: Options = {}) {
  const bytes = typeof contents === "string" ? new TextEncoder().encode(contents) : contents
  const { chunkBytes = bytes.length + 1, cluster, workload } = options
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes)
  )
  const { operations, warnings } = yield* Reader.read(Stream.fromIterable(chunks), cluster)
  return { ...(yield* Effect.fromResult(Restore.restore(operations, workload))), warnings }
}, Effect.mapError(Invalid.format))
