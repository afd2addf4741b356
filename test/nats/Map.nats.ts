/**
 * The promises of the map, with real processes, real disks and real servers.
 */
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { join } from "../../src/promises.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { eventually, libraryNode, mapClient } from "./Keys.ts"
import { cluster, node, partitionableServers, server } from "./Servers.ts"

const setUp = Effect.gen(function* () {
  const { url } = yield* server()
  return { url, data: yield* emptyFolder, requests: yield* mapClient(url) }
})

type Started = Effect.Success<ReturnType<typeof node>>

const terminate = ({ exitCode, signal }: Started) => Effect.andThen(signal("SIGTERM"), exitCode)

/** The variable that makes the wall clock of a process wrong by some days. */
const clockOffBy = (days: number) => ({
  NODE_OPTIONS: `--import=data:text/javascript,const{now}=Date;Date.now=()=>now()+(${days * 86_400_000})`
})

describe.concurrent("the map on real nodes", () => {
  it.live(
    "both sides of a partition take writes; afterwards they show the same, with conflicts and without removed keys",
    () =>
      live(
        Effect.gen(function* () {
          const { cut, heal, urls } = yield* partitionableServers
          yield* Effect.all([node(urls[0], "a"), node(urls[1], "b")])
          const [left, right] = yield* Effect.all([mapClient(urls[0]), mapClient(urls[1])])
          yield* left.ready("a", "b")
          for (const key of ["conflict", "removed", "survivor"]) yield* left.put("a", key, "old")
          yield* right.shows("b", { conflict: "old", removed: "old", survivor: "old" })

          yield* cut
          yield* Effect.all([left.ready("a"), right.ready("b")])
          yield* Effect.all([
            left.put("a", "conflict", "a"),
            left.put("a", "survivor", "new"),
            left.put("a", "left", 1)
          ])
          yield* Effect.all([
            right.put("b", "conflict", "b"),
            right.remove("b", "survivor"),
            right.remove("b", "removed")
          ])
          assert.deepStrictEqual(yield* right.contents("b"), { conflict: "b" })

          yield* heal
          const [{ entry }] = yield* eventually(
            Effect.all([left.get("a", "conflict"), right.get("b", "conflict")]),
            ([atA, atB]) => {
              assert.deepStrictEqual([atA.entry, atA.conflicts], [atB.entry, atB.conflicts])
              assert.sameMembers(
                [atA.entry, ...atA.conflicts].map((one) => one?.value),
                ["a", "b"]
              )
            }
          )
          const expected = { conflict: entry?.value ?? null, left: 1, survivor: "new" }
          yield* Effect.all([left.shows("a", expected), right.shows("b", expected)])

          yield* right.put("b", "conflict", "resolved")
          yield* left.shows("a", { ...expected, conflict: "resolved" })
          assert.isEmpty((yield* left.get("a", "conflict")).conflicts)
        })
      )
  )

  it.live(
    "a node that is restored from an old copy of its folder brings back no removed key, and loses no new write",
    () =>
      live(
        Effect.gen(function* () {
          const { data, requests, url } = yield* setUp
          const start = (name: string) => node(url, name, "--data", data)
          const first = yield* Effect.forEach(["a", "b"], start)
          yield* requests.ready("a", "b")
          for (const key of ["changed", "removed"]) yield* requests.put("b", key, "old")
          const backup = Fs.readFileSync(`${data}/b/journal`)
          yield* requests.put("b", "changed", "new")
          yield* requests.remove("b", "removed")
          yield* requests.shows("a", { changed: "new" })
          yield* Effect.forEach(first, ({ kill }) => kill)

          Fs.writeFileSync(`${data}/b/journal`, backup)
          yield* start("b")
          yield* requests.ready("b")
          yield* requests.put("b", "later", 1)
          assert.deepStrictEqual(yield* requests.contents("b"), { changed: "old", later: 1, removed: "old" })
          yield* start("a")
          for (const name of ["b", "a"]) yield* requests.shows(name, { changed: "new", later: 1 })
        })
      )
  )

  it.live("writes and removals outlive all nodes that took them, as nodes without disks join and leave", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* setUp
        let last = yield* node(url, "n0")
        yield* requests.ready("n0")
        yield* requests.put("n0", "first", 0)
        for (const round of [1, 2, 3]) {
          const next = yield* node(url, `n${round}`)
          yield* requests.ready(last.name, next.name)
          yield* requests.put(last.name, `round/${round}`, round)
          yield* requests.remove(last.name, `round/${round - 1}`)
          yield* terminate(last)
          assert.deepStrictEqual(yield* requests.contents(next.name), { first: 0, [`round/${round}`]: round })
          last = next
        }
      })
    )
  )

  it.live("neither a restart after kill -9 nor a node that joins renews a time to live, or cuts it short", () =>
    live(
      Effect.gen(function* () {
        const { data, requests, url } = yield* setUp
        const ttlMs = 600_000
        const leftMs = (name: string) => Effect.map(requests.get(name, "k"), ({ entry }) => entry?.ttl_ms ?? NaN)
        const a = yield* node(url, "a", "--data", data)
        yield* requests.ready("a")
        const startMs = performance.now()
        yield* requests.put("a", "k", 1, ttlMs)
        yield* eventually(leftMs("a"), (ms) => assert.isBelow(ms, ttlMs - 3000))
        yield* a.kill
        yield* node(url, "a", "--data", data)
        yield* requests.answered("a")
        // The countdown is stored once a second.
        assert.isBelow(yield* leftMs("a"), ttlMs - 1500)
        const beforeJoinMs = yield* leftMs("a")
        yield* node(url, "b")
        yield* requests.ready("a", "b")
        for (const name of ["a", "b"]) {
          const ms = yield* leftMs(name)
          assert.isAtMost(ms, beforeJoinMs)
          assert.isAbove(ms + 2, ttlMs - (performance.now() - startMs))
        }
      })
    )
  )

  it.live("clocks that are wrong by a year destroy no write, and let no key expire early", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* setUp
        const names = ["ahead", "behind"]
        yield* Effect.all([node(url, "ahead", clockOffBy(365)), node(url, "behind", clockOffBy(-365))])
        yield* requests.ready(...names)
        for (const key of ["changed", "removed"]) yield* requests.put("ahead", key, "future")
        const { meeting } = yield* requests
          .add(1, "ahead")
          .pipe(
            Effect.andThen(eventually(requests.status("ahead"), (status) => assert.isNotNull(status.meeting.confirmed)))
          )
        assert.isAbove(meeting.confirmed ?? 0, Date.now() + 364 * 86_400_000)
        yield* requests.shows("behind", { changed: "future", removed: "future" })
        yield* requests.put("behind", "changed", "past")
        yield* requests.remove("behind", "removed")
        for (const name of names) yield* requests.shows(name, { changed: "past" })

        const startMs = performance.now()
        const ttlMs = 2000
        for (const name of names) yield* requests.put(name, `brief/${name}`, 1, ttlMs)
        // Written after them, so a node that shows it has had both.
        for (const name of names) yield* requests.put(name, `after/${name}`, 1)
        const untilGone = (name: string, writer: string) =>
          eventually(requests.contents(name), (found) => {
            assert.property(found, `after/${writer}`)
            assert.notProperty(found, `brief/${writer}`)
          }).pipe(Effect.map(() => assert.isAtLeast(performance.now() - startMs, ttlMs)))
        yield* Effect.all(
          names.flatMap((name) => names.map((writer) => untilGone(name, writer))),
          { concurrency: "unbounded" }
        )
      })
    )
  )

  it.live(
    "announced keys reach a later node, and vanish when their owner dies, or at once if it stops gracefully",
    () =>
      live(
        Effect.gen(function* () {
          const { requests, url } = yield* setUp
          const [killed, stopped] = yield* Effect.all([node(url, "killed"), node(url, "stopped")])
          const application = yield* Effect.acquireRelease(
            Effect.promise(() => join({ servers: url, cluster, node: "app", inMemory: true })),
            ({ close }) => Effect.promise(close)
          )
          yield* requests.ready("app", "killed", "stopped")
          for (const name of ["killed", "stopped"]) yield* requests.announce(name, `web/${name}`, 1)
          yield* Effect.promise(() => application.map.announce("web/app", 1))
          yield* node(url, "late")
          yield* requests.shows("late", { "web/app": 1, "web/killed": 1, "web/stopped": 1 })

          yield* killed.kill
          // The timeout is 4 s, not counting the time in which a busy machine stalls the node.
          yield* Effect.timeout(requests.shows("late", { "web/app": 1, "web/stopped": 1 }), "20 seconds")
          // The goodbye of a node follows its last message, so nothing is waited for but that.
          yield* terminate(stopped)
          yield* requests.ready("app", "late")
          assert.deepStrictEqual(yield* requests.contents("late"), { "web/app": 1 })
          yield* Effect.promise(application.close)
          yield* requests.ready("late")
          assert.isEmpty(yield* requests.contents("late"))
        })
      )
  )

  it.live("a node without the map is sent none of its messages, and shares the set with those that have one", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* setUp
        const received = new Set<string>()
        for (const receiver of ["plain", "@all"]) {
          requests.connection.subscribe(`gossip.${cluster}.${receiver}.*`, ({ payload }) => {
            received.add(JSON.parse(new TextDecoder().decode(payload)).type)
          })
        }
        yield* libraryNode(url, "plain", "set")
        yield* requests.ready("plain")
        yield* Effect.all([node(url, "a"), node(url, "b")])
        yield* requests.ready("a", "b", "plain")
        yield* Effect.all([
          requests.put("a", "kept", 1),
          requests.put("a", "brief", 1, 1),
          requests.announce("a", "web", 1)
        ])
        yield* requests.shows("b", { kept: 1, web: 1 })
        yield* Effect.all([requests.add(1, "a"), requests.add(2, "plain")])
        for (const name of ["a", "b", "plain"]) yield* requests.has(name, 2)
        assert.isEmpty([...received].filter((type) => /map|announced/.test(type)))
        // The one error is the test's own.
        yield* Effect.flip(requests.get("plain", "kept"))
        assert.strictEqual((yield* requests.status("plain")).counters["node_errors_replied"], 1)
      })
    )
  )

  it.live("kill -9 loses no acknowledged put or removal, in the middle of a compaction too", () =>
    live(
      Effect.gen(function* () {
        const { data, requests, url } = yield* setUp
        const hasDraft = () => Fs.existsSync(`${data}/a/journal.new`)
        const acknowledged: Record<string, string> = {}
        let count = 0
        const write = Effect.suspend(() => {
          const key = `${++count % 500}`
          const value = `${count}`.padEnd(4000)
          return count % 7 === 0
            ? Effect.map(requests.remove("a", key), () => void delete acknowledged[key])
            : Effect.map(requests.put("a", key, value), () => void (acknowledged[key] = value))
        })
        const restart = Effect.gen(function* () {
          const a = yield* node(url, "a", "--data", data)
          yield* requests.answered("a")
          assert.deepStrictEqual(yield* requests.contents("a"), acknowledged)
          return a
        })
        // Killed when the draft is first seen, or later, or after several compactions; until two kills have left a draft behind.
        for (let round = 0, interrupted = 0; round < 3 || interrupted < 2; round++) {
          const a = yield* restart
          for (let sightings = [1, 3, 8][round] ?? 1; sightings > 0; sightings -= Number(hasDraft())) {
            yield* Effect.replicateEffect(write, 10, { concurrency: "unbounded" })
          }
          yield* a.kill
          interrupted += Number(hasDraft())
        }
        yield* restart
        assert.include(Fs.readFileSync(`${data}/a/journal`, "utf8"), '"set":"map","kind":"anew"')
      })
    )
  )
})
