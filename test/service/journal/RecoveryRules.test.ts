/**
 * The rules of recovery, one by one: which lines it takes, what it calls torn, and in which order it changes the disk.
 */
import { crc32 } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { requireKind } from "../../../src/node/runtime/persistence/UnknownKind.ts"
import * as Records from "../../../src/service/journal/Records.ts"
import { assertMentions } from "../../Mentions.ts"
import { intercepting, Machine, open, type Options, path } from "./Machine.ts"
import { failure } from "./Quota.ts"

const add = (value: number | string) => ({ set: "gossip", kind: "add", at: 0, values: [value] })
const line = (record: unknown) => Buffer.from(Records.frame([JSON.stringify(record)]))
const { header, marker } = Records
const first = line(add(1))
const second = line(add(2))
const checkpoint = (boot: string) => line(Records.checkpointRecord(boot))

const machineWith = (...parts: ReadonlyArray<Uint8Array | string>) =>
  new Machine().write(Buffer.concat([header, ...parts.map((part) => Buffer.from(part))]))

/** How many records recovery finds, or "damaged". */
const outcomeOf = (machine: Machine) =>
  Result.match(machine.replay(), {
    onSuccess: ({ length }) => length,
    onFailure: ({ message }) => (message.includes("is damaged") ? "damaged" : message)
  })

/** A journal of these parts, then zeros up to the offset 1024, and then the rest. */
const withHole = (before: ReadonlyArray<Uint8Array | string>, ...after: ReadonlyArray<Uint8Array | string>) => {
  const size = machineWith(...before).size()
  return machineWith(...before, Buffer.alloc(1024 - size), ...after)
}

describe("a torn write or damage", () => {
  const rest = 'end of a record","kind":"add"}\n'

  it.each([
    { what: "records", after: [second, second], outcome: 1 },
    { what: "one checkpoint", after: [checkpoint("earlier"), second], outcome: 1 },
    { what: "two checkpoints", after: [checkpoint("earlier"), checkpoint("earlier")], outcome: "damaged" },
    {
      what: "records that look like checkpoints",
      after: [1, 2].map((at) => line({ ...add(at), kind: "checkpoint" })),
      outcome: 1
    },
    { what: "records of the cluster", after: ["a", "b"].map((name) => line(Records.clusterRecord(name))), outcome: 1 },
    { what: "a sync marker", after: [second, marker], outcome: "damaged" },
    { what: "a changed record", after: [second.subarray(1)], outcome: "damaged" },
    { what: "stale text", after: [second, "stale\n"], outcome: 1 },
    { what: "stale text and then a record", after: ["stale\n", second], outcome: "damaged" }
  ])(
    "a journal with a zeroed gap before $what is recovered or refused as damaged (records: $outcome)",
    ({ after, outcome }) => {
      assert.strictEqual(outcomeOf(withHole([marker, first], rest, ...after)), outcome)
    }
  )

  it.each([
    { when: "without any sync marker", before: [first], boot: "boot 0", outcome: "damaged" },
    { when: "without a reboot", before: [marker, checkpoint("boot 0"), first], boot: "boot 0", outcome: "damaged" },
    { when: "after a reboot", before: [marker, checkpoint("boot 0"), first], boot: "boot 1", outcome: 1 },
    { when: "on a system without boot ids", before: [marker, checkpoint(""), first], boot: "", outcome: 1 }
  ])(
    "a journal with a zeroed gap before a record, $when, is recovered or refused as damaged (records: $outcome)",
    ({ before, boot, outcome }) => {
      const machine = withHole(before, rest, second)
      machine.platform = { bootId: Effect.succeed(boot) }
      assert.strictEqual(outcomeOf(machine), outcome)
    }
  )

  it.each([
    { from: 512, to: 1024, outcome: 1 },
    { from: 513, to: 1024, outcome: "damaged" },
    { from: 512, to: 1023, outcome: "damaged" }
  ])(
    "zeros in a record count as a torn write only if they fill whole sectors (bytes $from to $to: $outcome)",
    ({ from, outcome, to }) => {
      const file = Buffer.concat([header, marker, first, line(add("x".repeat(1500))), second]).fill(0, from, to)
      assert.strictEqual(outcomeOf(new Machine().write(file)), outcome)
    }
  )

  it.each([
    { tail: "", kept: undefined },
    { tail: "\0\0\0", kept: "\0\0\0" },
    { tail: "x", kept: "x" },
    { tail: "x\0\0", kept: "x\0\0" }
  ])(
    "a last record that ends in $tail instead of a line feed is kept, and any extra bytes are saved to a file",
    ({ kept, tail }) => {
      const machine = machineWith(marker, first.subarray(0, -1), tail)
      assert.deepStrictEqual([outcomeOf(machine), outcomeOf(machine)], [1, 1])
      assert.strictEqual(machine.exists(`${path}.torn.1`) ? machine.read(`${path}.torn.1`).toString() : undefined, kept)
      if (kept !== undefined) assertMentions(machine.log[0], path, `last ${kept.length} bytes`)
    }
  )

  it("a torn write of several blocks is copied whole", () => {
    const tail = "stale\n".repeat(50_000)
    const machine = machineWith(marker, first, "x".repeat(300_000))
    assert.deepStrictEqual([outcomeOf(machine), machine.size(`${path}.torn.1`)], [1, 300_000])
    assert.strictEqual(outcomeOf(machineWith(marker, first, tail, second)), "damaged")
  })
})

describe("the lines of a journal", () => {
  const refusalOf = (machine: Machine) => Result.getOrThrow(Result.flip(machine.replay())).message

  it.each([null, [], { kind: "add", at: 0 }, { ...add(1), set: 1 }, { ...add(1), kind: 1 }, { ...add(1), at: "0" }])(
    "a line with the right checksum and %j is no record",
    (json) => assert.isUndefined(Records.decode(line(json).subarray(0, -1)))
  )

  it.each([null, { journal: "other", version: 1 }, { journal: "maelstrom-gossip", version: "1" }])(
    "a line with the right checksum and %j is no header",
    (json) => assert.isUndefined(Records.decodeHeader(line(json)))
  )

  it("a line that is not UTF-8 is no record, though its checksum is right", () => {
    const json = Buffer.from(JSON.stringify(add("?")))
    json[json.indexOf("?")] = 0xff
    assert.isUndefined(
      Records.decode(Buffer.concat([Buffer.from(`${crc32(json).toString(16).padStart(8, "0")} `), json]))
    )
  })

  it.each([
    { record: { kind: "checkpoint", name: "x" }, words: ["checkpoint", `byte ${header.length}`, "missing"] },
    { record: { kind: "cluster", boot: "x" }, words: ["cluster", `byte ${header.length}`, "missing"] },
    { record: { kind: "future", boot: "x", name: "x" }, words: ["future", "newer"] }
  ])(
    "a journal with the invalid metadata record $record is refused, even if the record lacks its line feed",
    ({ record, words }) => {
      const bytes = line({ set: Records.metadataSet, at: 0, ...record })
      for (const part of [bytes, bytes.subarray(0, -1)]) assertMentions(refusalOf(machineWith(part)), ...words)
    }
  )

  it.each([
    { restore: (record: Journal.Entry) => requireKind(record, "other"), words: ['"add"', '"gossip"', "newer"] },
    { restore: () => assert.fail("too\nodd"), words: ['"add"', `byte ${header.length}`, "too odd", "backup"] }
  ])("a record that its component cannot replay is refused with $words", ({ restore, words }) => {
    const replay = Journal.Journal.use((journal) => journal.open("n1", 0, (_, record) => (restore(record), 0)))
    assertMentions(Effect.runSync(Effect.flip(machineWith(first).run(replay))).message, ...words)
  })
})

describe("what recovery does to the disk", () => {
  /** The writes, fsyncs and renames until the journal is open. */
  const operationsOf = (machine: Machine, options: Options = {}) => {
    const operations: Array<string> = []
    machine.intercept = intercepting((operation, name) =>
      Effect.sync(() => void operations.push(`${operation} ${name}`))
    )
    const untilOpen = Effect.runSync(
      machine.run(
        Effect.map(open, () => [...operations]),
        options
      )
    )
    return untilOpen.filter((operation) => !/^(open|remove)/.test(operation))
  }
  const synced = ["sync data/n1", `sync ${path}`]

  it("a new journal is on disk with its folders and its header before it has its name", () => {
    const draft = `${path}.new`
    assert.deepStrictEqual(operationsOf(new Machine()), [
      "sync data",
      "sync .",
      `write ${draft}`,
      `sync ${draft}`,
      `rename ${draft}`,
      ...synced
    ])
  })

  it.each([
    { journal: "that ends with a marker", parts: [first, marker], operations: [] },
    { journal: "with records after its marker", parts: [marker, first], operations: ["write"] },
    { journal: "without any marker", parts: [first], operations: ["write", "sync"] }
  ])(
    "opening a journal $journal syncs it, and then performs the file operations $operations",
    ({ operations, parts }) => {
      assert.deepStrictEqual(operationsOf(machineWith(...parts)), [
        ...synced,
        ...operations.map((one) => `${one} ${path}`)
      ])
    }
  )

  it("the copy of a torn write is on disk before the journal is synced without it", () => {
    const copy = `${path}.torn.1`
    assert.deepStrictEqual(operationsOf(machineWith(marker, "torn")), [
      `write ${copy}`,
      `sync ${copy}`,
      "sync data/n1",
      ...synced
    ])
  })

  it("if the copy of a torn write fails, it is removed and the journal stays as it is", () => {
    const machine = machineWith(marker, "torn")
    machine.intercept = intercepting((operation) => (operation === "sync" ? failure({ code: "EIO" }) : Effect.void))
    assert.isTrue(Result.isFailure(machine.replay()))
    assert.deepStrictEqual(
      [machine.exists(`${path}.torn.1`), machine.read().toString().endsWith("torn")],
      [false, true]
    )
  })

  it.each([
    { boot: "boot 0", operations: synced },
    { boot: "earlier", operations: [...synced, `write ${path}`] }
  ])(
    "without fsync per commit, a writer records the boot id unless the last checkpoint has it (checkpoint: $boot)",
    ({ boot, operations }) => {
      assert.deepStrictEqual(
        operationsOf(machineWith(checkpoint(boot), marker), { syncsEachCommit: false }),
        operations
      )
    }
  )

  it("reopening a journal in the same cluster writes nothing and logs no warning", () => {
    const machine = new Machine()
    const plain = new Machine()
    machine.replay({ cluster: "shop" })
    plain.replay()
    assert.deepStrictEqual([operationsOf(machine, { cluster: "shop" }), machine.log, plain.log], [synced, [], []])
  })

  it.each([0o700, 0o750])("a folder and a journal of mode %i are restricted if others may use them", (mode) => {
    const machine = new Machine()
    const changed: Array<string> = []
    machine.intercept = (files) => ({
      ...files,
      stat: (name) => Effect.map(files.stat(name), (info) => ({ ...info, mode })),
      chmod: (name, to) => (changed.push(`${name} ${to.toString(8)}`), failure({ code: "EPERM" }))
    })
    assert.isTrue(Result.isSuccess(machine.replay()))
    assert.deepStrictEqual(changed, mode === 0o700 ? [] : ["data/n1 700", `${path} 600`])
    assert.lengthOf(machine.log, changed.length)
  })
})
