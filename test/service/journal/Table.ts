/**
 * A component whose keys are overwritten, so that its journal needs compaction.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../src/node/protocol/Message.ts"

type Rows = HashMap.HashMap<string, string>

interface State {
  readonly rows: Rows
  readonly bytes: number
  /** The keys of the latest writes, newest first, so that `added` finds those of one step. */
  readonly writes: Write | undefined
}

interface Write {
  readonly key: string
  previous: Write | undefined
}

const initial: State = { rows: HashMap.empty(), bytes: 0, writes: undefined }

const get = (rows: Rows, key: string) => Option.getOrNull(HashMap.get(rows, key))
const bytesOf = (key: string, value: string | null) => (value === null ? 0 : key.length + value.length + 8)

/** A value of null removes the key. */
const apply = ({ bytes, rows, writes }: State, key: string, value: string | null): State => ({
  rows: value === null ? HashMap.remove(rows, key) : HashMap.set(rows, key, value),
  bytes: bytes + bytesOf(key, value) - bytesOf(key, get(rows, key)),
  writes
})

const put = (state: State, key: string, value: string | null): State => ({
  ...apply(state, key, value),
  writes: { key, previous: state.writes }
})

const recordOf = (rows: Array<[string, string | null]>) => ({ kind: "put", at: 0, rows })

const persistence = {
  perStep: false,
  added: (before, after) => {
    const keys: Array<string> = []
    for (let write = after.writes; write !== undefined && write !== before.writes; write = write.previous) {
      keys.push(write.key)
    }
    // Lets the earlier writes be collected.
    if (after.writes !== undefined) after.writes.previous = undefined
    return keys.map((key) => recordOf([[key, get(after.rows, key)]]))
  },
  restore: (state, record) =>
    (record["rows"] as Array<[string, string | null]>).reduce(
      (before, [key, value]) => apply(before, key, value),
      state
    ),
  without: () => initial,
  liveBytes: ({ bytes }) => bytes,
  *snapshot({ rows }) {
    let chunk: Array<[string, string]> = []
    for (const row of rows) {
      if (chunk.push(row) < 100) continue
      yield recordOf(chunk)
      chunk = []
    }
    yield recordOf(chunk)
  }
} satisfies Component.Persistence<State>

const Requests = Message.union(
  Message.body("put", { key: Schema.String, value: Schema.NullOr(Schema.String) }),
  Message.body("dump", {})
)
const Sent = Message.union(
  Message.body("put_ok", {}),
  Message.body("dump_ok", { rows: Schema.Record(Schema.String, Schema.String) })
)
const { reply } = Output.of<typeof Sent.Type>()

export const layer = Component.layer({
  name: "table",
  requests: Requests,
  sends: Sent,
  initial,
  persistence,
  step: (state: State, input) => {
    if (input._tag !== "Received") return [state, []]
    const { message } = input
    return message.type === "put"
      ? [put(state, message.key, message.value), [reply({ type: "put_ok" })]]
      : [state, [reply({ type: "dump_ok", rows: Object.fromEntries(state.rows) })]]
  }
})
