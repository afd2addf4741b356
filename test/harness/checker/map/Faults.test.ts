/**
 * What the map's checker demands while a fault lasts, on handwritten histories: of keys, of watchers, of announcements and of `current`.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import {
  announce,
  anomalies,
  type Case,
  check,
  during,
  final,
  get,
  gossip,
  list,
  nodes,
  put,
  remove,
  stale,
  watch,
  withFields,
  type World
} from "./Histories.ts"

const checkCases = (cases: ReadonlyArray<Case>) =>
  it.for(cases)("%s", ([, expected, operations, world]) =>
    assert.deepStrictEqual(anomalies(operations, world), expected)
  )

const onBroker = (...faults: History["faults"]): World => ({ faults, options: { brokerLatencyMs: 0 } })

const n0 = { nodes: ["n0"] }
const n1 = { nodes: ["n1"] }
const all = { nodes }
const isolateN1 = { groups: [["n1"], ["n0", "n2"]] }

describe("keys that go missing", () => {
  const old = put("n0", 100, 1)
  const next = put("n0", 300, 2)
  const shown = [old, get("n1", 200, [old])]
  const vanished = ["vanished-key"]

  checkCases([
    ["a key that was only overwritten must not be absent", vanished, [...shown, next, get("n1", 900, [])]],
    ["a list must not lack a key that was only overwritten", vanished, [...shown, next, list("n1", 900, [])]],
    [
      "a list may report a key as too large instead of showing its value",
      [],
      [...shown, next, withFields(list("n1", 900, []), { too_large: ["k"] })]
    ],
    ["a key may be absent at a node that has never shown it", [], [old, next, get("n1", 900, [])]],
    [
      "a key may be absent at a node that has not shown it since its restart",
      [],
      [...shown, next, get("n1", 900, [])],
      { faults: [during(400, 500, Fault.Crash(n1))] }
    ],
    ["a key may be absent once its overwrite was removed", [], [...shown, next, remove("n0", 400), get("n1", 900, [])]],
    [
      "a key may be absent once its overwrite has expired",
      [],
      [...shown, put("n0", 300, 2, { ttl_ms: 500 }), get("n1", 900, [])]
    ],
    [
      "a key must not be absent before its overwrite has expired",
      vanished,
      [...shown, put("n0", 300, 2, { ttl_ms: 5000 }), get("n1", 900, [])]
    ],
    [
      "a key may be absent once its overwrite was lost with its node's disk",
      [],
      [...shown, next, get("n1", 900, [])],
      { faults: [during(400, 500, Fault.Amnesia(n0))] }
    ],
    [
      "a removal does not explain a vanished key if its node cannot have received any put of that key",
      vanished,
      [...shown, next, remove("n2", 400), get("n1", 900, [])]
    ],
    [
      "if a history has no messages, any earlier removal explains why a key is absent",
      [],
      [...shown, next, remove("n2", 400), get("n1", 900, [])],
      { options: { hasMessages: false } }
    ]
  ])
})

describe("keys that are hidden", () => {
  const lasting = put("n0", 100, 1)
  const brief = put("n1", 200, 2, { ttl_ms: 500 })
  const hiddenAt = (at: number) => get("n0", at, [], [lasting])
  const hidden = ["hidden-key"]

  checkCases([
    ["an expiry must not hide a concurrent put", hidden, [lasting, brief, hiddenAt(900)]],
    [
      "a list must not lack a put because a concurrent put has expired",
      ["vanished-key"],
      [lasting, brief, list("n0", 900, [])]
    ],
    ["a node may hide a put that has expired", [], [brief, get("n1", 900, [], [brief])]],
    [
      "a removal may hide a concurrent put for 10 s",
      [],
      [lasting, remove("n1", 300), hiddenAt(5000), hiddenAt(14_900)]
    ],
    [
      "a removal must not hide a concurrent put for more than 10 s",
      hidden,
      [lasting, remove("n1", 300), hiddenAt(5000), hiddenAt(15_500)]
    ],
    [
      "a second removal may hide a concurrent put for another 10 s",
      [],
      [lasting, remove("n1", 300), remove("n2", 300), hiddenAt(5000), hiddenAt(15_500)]
    ],
    [
      "at the node that made a removal, the 10 s in which it may hide a put count from that removal",
      hidden,
      [remove("n0", 50), lasting, hiddenAt(10_500)]
    ]
  ])
})

describe("watchers", () => {
  const old = put("n0", 100, 1)
  const next = put("n0", 300, 2)
  const vanished = ["vanished-key"]

  checkCases([
    [
      "a watcher must not be told that a key was removed if it was only overwritten",
      vanished,
      [old, next, watch("n1", 900, ["a", "b"], old, "remove", next)]
    ],
    ["a watcher may be told of a removal", [], [old, remove("n0", 200), watch("n1", 900, ["a", "b"], old, "remove")]],
    [
      "a watcher must not be told that a put without a TTL has expired, even if an earlier put had a TTL",
      vanished,
      [
        put("n0", 50, 3, { ttl_ms: 10 }),
        old,
        watch("n1", 500, ["a", "b"], put("n0", 50, 3, { ttl_ms: 10 }), "expire", old),
        watch("n1", 900, ["b", "c"], "expire")
      ]
    ],
    [
      "a watcher may be told late of an expiry that came before a put",
      [],
      [put("n0", 50, 3, { ttl_ms: 10 }), old, watch("n0", 900, ["a", "b"], "expire", old)]
    ],
    [
      "a watcher must not be told of a value that nobody wrote",
      ["unexpected-value"],
      [watch("n1", 900, ["a", "b"], old)]
    ],
    [
      "a watcher must not be told of a put that its node had replaced before",
      ["resurrected"],
      [old, next, watch("n0", 500, ["a", "a"]), watch("n0", 900, ["a", "b"], old)]
    ],
    ["a watcher may be told late of a put that was replaced", [], [old, next, watch("n0", 900, ["a", "b"], old, next)]]
  ])
})

describe("announcements when the broker is in trouble", () => {
  /** n0 is told to shut down at 2 s, and its next process sends from 20 s on. */
  const drainingUntil = (lastSentMs: number): World => ({
    ...onBroker(during(1500, 20_000, Fault.Loss({ share: 0.7 })), during(2000, 20_000, Fault.Join(n0))),
    messages: [gossip("n0", "n2", lastSentMs, true), gossip("n0", "n2", 20_100)]
  })
  const web = announce("n0", 1000, 1)
  const dropped = [web, get("n1", 1500, [web]), stale(get("n1", 9000, []))]
  const vanished = ["vanished-announcement"]
  const early = ["current-too-early"]
  const trouble = (fault: Fault) => onBroker(during(2000, 20_000, fault))
  const reconnected = onBroker(during(500, 5000, Fault.Disconnect(n1)))

  checkCases([
    ["an announcement must not vanish while the broker hangs", vanished, dropped, trouble(Fault.Hang(all))],
    ["an announcement must not vanish while the broker is down", vanished, dropped, trouble(Fault.Disconnect(all))],
    [
      "an announcement must not vanish at a node that loses its own connection",
      vanished,
      dropped,
      trouble(Fault.Disconnect(n1))
    ],
    ["an announcement may vanish if its owner loses its connection", [], dropped, trouble(Fault.Disconnect(n0))],
    ["an announcement may vanish while the broker is split", [], dropped, trouble(Fault.Split(isolateN1))],
    [
      "a watcher must not be told that an announcement was removed while the broker hung",
      vanished,
      [web, watch("n1", 1500, ["a", "b"], web), stale(watch("n1", 9000, ["b", "c"], "remove"))],
      trouble(Fault.Hang(all))
    ],
    [
      "a node whose broker hangs may keep the announcement of a dead process",
      [],
      [web, stale(get("n1", 15_000, [web]))],
      onBroker(during(2000, 20_000, Fault.Hang(all)), during(3000, 20_000, Fault.Crash(n0)))
    ],
    [
      "a node that is current after a connect must have its peers' announcements",
      early,
      [web, get("n1", 5300, [])],
      reconnected
    ],
    [
      "an announcement may be missing while the membership lists converge after a split",
      [],
      [web, get("n1", 16_000, [])],
      onBroker(during(0, 9000, Fault.Split(isolateN1)))
    ],
    [
      "an announcement must be back 8 s after a split",
      ["missing-announcement"],
      [web, get("n1", 19_000, [])],
      onBroker(during(0, 9000, Fault.Split(isolateN1)))
    ],
    [
      "an announcement may be late by a reorder fault's jitter, even if no recorded message was that late",
      [],
      [announce("n0", 20_000, 1), get("n1", 20_500, [])],
      onBroker(during(19_000, 21_000, Fault.Reorder({ jitter: 800 })))
    ],
    [
      "under loss, an announcement may stay until its owner has shut down and the failure timeout has passed",
      [],
      [web, stale(get("n1", 13_000, [web]))],
      drainingUntil(8000)
    ],
    [
      "under loss, an announcement must be gone once its owner has shut down and the timeout has passed",
      ["ghost"],
      [web, stale(get("n1", 13_000, [web]))],
      drainingUntil(5000)
    ],
    ["a node that is catching up may lack an announcement", [], [web, stale(get("n1", 5300, []))], reconnected]
  ])
})

describe("the field current", () => {
  const claim = ["false-current"]
  const from2s = (fault: Fault) => during(2000, 20_000, fault)
  const split = onBroker(from2s(Fault.Split(isolateN1)))

  checkCases([
    [
      "a node without a connection must not report that it is current",
      claim,
      [get("n1", 2500, [])],
      onBroker(from2s(Fault.Disconnect(n1)))
    ],
    [
      "a node may still report that it is current shortly after its broker begins to hang",
      [],
      [get("n1", 6500, [])],
      onBroker(from2s(Fault.Hang(all)))
    ],
    [
      "a node whose broker has hung for long must not report that it is current",
      claim,
      [list("n1", 8500, [])],
      onBroker(from2s(Fault.Hang(all)))
    ],
    [
      "a node may still report that it is current shortly after it is cut off from all peers",
      [],
      [get("n1", 7000, [])],
      split
    ],
    [
      "a node that has lost all its peers must not report that it is current",
      claim,
      [watch("n1", 8500, ["a", "a"])],
      split
    ],
    [
      "a node that has lost all its peers may answer reads with current: false",
      [],
      [stale(get("n1", 8500, []))],
      split
    ],
    ["a node that still has a peer may be current", [], [get("n0", 8500, [])], split],
    [
      "a node whose peers are all crashed or paused must not report that it is current",
      claim,
      [get("n1", 12_000, [])],
      onBroker(from2s(Fault.Crash(n0)), during(5000, 20_000, Fault.Pause({ nodes: ["n2"] })))
    ],
    [
      "a node whose peers have all shut down gracefully may report that it is current",
      [],
      [get("n1", 12_000, [])],
      onBroker(from2s(Fault.Leave({ nodes: ["n0", "n2"] })))
    ],
    [
      "a process that has never had a peer may be current",
      [],
      [get("n1", 15_000, [])],
      onBroker(from2s(Fault.Split(isolateN1)), during(3000, 4000, Fault.Amnesia(n1)))
    ]
  ])

  it("a history is not complete if a node is not current in the end", () => {
    const first = stale(final(list("n1", 9000, [])))
    assert.containSubset(check([first]), { valid: true, complete: false, anomalies: [{ name: "not-current" }] })
    assert.isTrue(check([first, final(list("n1", 9200, []))]).complete)
  })
})

describe("version ids", () => {
  it("two puts must not get the same version id", () => {
    const first = put("n0", 100, 1)
    const again = { ...put("n1", 200, 2), reply: first.reply } as typeof first
    assert.deepStrictEqual(anomalies([first, again]), ["reused-version"])
  })
})
