/**
 * Replies that Maelstrom's clients accept and refuse, for every request of every workload.
 *
 * The source is Maelstrom 0.2.5-SNAPSHOT: the `defrpc` forms in `src/maelstrom/workload`, `client.clj` and `db.clj`.
 * Each entry is the JSON of a reply's fields, apart from `type` and `in_reply_to`. The first accepted one is typical.
 */
import type { Name } from "../../../src/harness/workload/Workloads.ts"

/** A request, and the fields of replies to it. */
export interface Row {
  readonly workload: Name
  readonly request: { readonly type: string; readonly [name: string]: unknown }
  readonly accepted: readonly [string, ...ReadonlyArray<string>]
  readonly refused: ReadonlyArray<string>
  /** Those that Maelstrom accepts, but that are refused here. docs/tester/TEST.md lists them. */
  readonly stricter?: ReadonlyArray<string>
}

const anyJson = ["1", "null", '""', "false", "1.0", "[1,[]]", '{"a":null}', "18446744073709551616"]

/** A field that is required, and may be any JSON. */
const anything = (name: string): Pick<Row, "accepted" | "refused"> => ({
  accepted: [`"${name}":"x"`, ...anyJson.map((json) => `"${name}":${json}`)],
  refused: [""]
})

const integer = (name: string): Pick<Row, "accepted" | "refused" | "stricter"> => ({
  accepted: [`"${name}":3`, `"${name}":0`, `"${name}":-1`, `"${name}":9007199254740991`],
  refused: ["", ...["null", "3.0", "3e0", "3.5", '"3"', "[3]", "true"].map((json) => `"${name}":${json}`)],
  stricter: [`"${name}":9007199254740993`]
})

const list = (name: string): Pick<Row, "accepted" | "refused"> => ({
  accepted: [`"${name}":[1,2]`, `"${name}":[]`, `"${name}":null`, `"${name}":[${anyJson.join()}]`],
  refused: ["", ...["{}", '{"1":true}', '""', '"[1]"', "1", "false"].map((json) => `"${name}":${json}`)]
})

/** An acknowledgement, which must not repeat a field of its request. */
const ack = (field: string): Pick<Row, "accepted" | "refused"> => ({ accepted: [""], refused: [field] })

const notMaps = ["null", "[]", '""', "0"]
const msgs = (json: string) => `"msgs":${json}`
const offsets = (json: string) => `"offsets":${json}`
const txn = (json: string) => `"txn":${json}`

/** Malformed in both transaction workloads. */
const malformedSteps = ["{}", '""', "[null]", "[[]]", '[["r",1]]', '[["r",1,null,2]]', '[["R",1,null]]', '["r",1,null]']

export const rows: ReadonlyArray<Row> = [
  { workload: "echo", request: { type: "echo", echo: "x" }, ...anything("echo") },
  { workload: "unique-ids", request: { type: "generate" }, ...anything("id") },
  { workload: "broadcast", request: { type: "topology" }, ...ack('"topology":{"n0":[]}') },
  { workload: "broadcast", request: { type: "broadcast", message: 1 }, ...ack('"message":1') },
  { workload: "broadcast", request: { type: "read" }, ...list("messages") },
  { workload: "g-set", request: { type: "add", element: 1 }, ...ack('"element":1') },
  { workload: "g-set", request: { type: "read" }, ...list("value") },
  { workload: "g-counter", request: { type: "add", delta: 1 }, ...ack('"delta":1') },
  { workload: "g-counter", request: { type: "read" }, ...integer("value") },
  { workload: "pn-counter", request: { type: "add", delta: -1 }, ...ack('"delta":-1') },
  { workload: "pn-counter", request: { type: "read" }, ...integer("value") },
  { workload: "lin-kv", request: { type: "read", key: 0 }, ...anything("value") },
  { workload: "lin-kv", request: { type: "write", key: 0, value: 1 }, ...ack('"value":1') },
  { workload: "lin-kv", request: { type: "cas", key: 0, from: 1, to: 2 }, ...ack('"key":0') },
  { workload: "kafka", request: { type: "send", key: "k", msg: 1 }, ...integer("offset") },
  {
    workload: "kafka",
    request: { type: "poll", offsets: { k: 0 } },
    accepted: [
      msgs('{"k":[[0,1]]}'),
      ...["{}", '{"k":[]}', '{"k":null}', '{"k":null,"l":[[0,1],[5,null]]}', '{"k":[[0,1.0]]}'].map(msgs)
    ],
    refused: [
      "",
      ...notMaps.map(msgs),
      ...["{}", "[0,1]", "[null]", "[[]]", "[[0]]", "[[0,1,2]]", "[[0.0,1]]", '[["0",1]]', "[[null,1]]"].map((json) =>
        msgs(`{"k":${json}}`)
      )
    ],
    stricter: [msgs('{"k":[[9007199254740993,1]]}')]
  },
  { workload: "kafka", request: { type: "commit_offsets" }, ...ack(offsets('{"k":0}')) },
  {
    workload: "kafka",
    request: { type: "list_committed_offsets", keys: ["k"] },
    accepted: [offsets('{"k":2}'), ...["{}", '{"k":-1}', '{"other":0}'].map(offsets)],
    refused: ["", ...[...notMaps, '{"k":null}', '{"k":2.0}', '{"k":"2"}', '{"k":[2]}'].map(offsets)],
    stricter: [offsets('{"k":9007199254740993}')]
  },
  {
    workload: "txn-rw-register",
    request: { type: "txn", txn: [["r", 1, null]] },
    accepted: [
      txn('[["r",1,null]]'),
      ...["[]", "null", '[["w",1,2]]', ...anyJson.map((json) => `[["r",1,${json}]]`)].map(txn)
    ],
    refused: ["", ...[...malformedSteps, '[["append",1,2]]'].map(txn)]
  },
  {
    workload: "txn-list-append",
    request: { type: "txn", txn: [["r", 1, null]] },
    accepted: [
      txn('[["r",1,null]]'),
      ...["[]", "null", '[["r",1,[]]]', '[["r",1,[1,"2",null]]]', '[["append",1,2]]', '[["append",1,null]]'].map(txn)
    ],
    refused: [
      "",
      ...[...malformedSteps, '[["w",1,2]]', '[["r",1,2]]', '[["r",1,"[2]"]]', '[["r",1,{}]]', '[["r",1,false]]'].map(
        txn
      )
    ]
  }
]

/** Fields that any reply may have in addition. */
export const acceptedExtras = ['"msg_id":7', '"msg_id":0', '"msg_id":-1', '"msg_id":1766183580123456789']

/** Fields that only `init_ok` may have in addition, because Maelstrom checks nothing but its type. */
export const refusedExtras = [
  '"msg_id":null',
  '"msg_id":"7"',
  '"msg_id":7.0',
  '"msg_id":7.5',
  '"code":0',
  '"node":null'
]
