/**
 * The certificates and permissions of docs/service/OPERATIONS.md, and narrower ones, with a real server.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import { join } from "../../src/promises.ts"
import * as Connection from "../../src/service/nats/Connection.ts"
import { emptyFolder, live, run as runExecutable } from "../process/Executable.ts"
import { client, cluster, configured, node, pollSchedule, run, server } from "./Servers.ts"

/** The code block on the page that contains this text. */
const block = (page: string, has: string): string => {
  const found = [...page.matchAll(/^```\w*\n(?<code>.*?)^```$/gms)].map(({ groups }) => groups?.["code"] ?? "")
  const code = found.find((text) => text.includes(has))
  assert.isDefined(code, has)
  return code ?? ""
}

describe("the permissions in the manual", () => {
  it.live("the manual's permissions admit nodes and commands, and reject spoofed senders and anonymous clients", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const page = yield* fs.readFileString("docs/service/OPERATIONS.md")
        const folder = yield* emptyFolder
        // In this test, all machines are localhost.
        const certificates = block(page, "openssl req").replace("DNS:$m", "DNS:localhost")
        const made = yield* ChildProcess.make("sh", ["-ec", certificates], { cwd: folder })
        assert.strictEqual(Number(yield* made.exitCode), 0)
        const permissions = block(page, "authorization {").replaceAll("/etc/nats", folder)
        yield* fs.writeFileString(`${folder}/gossip.conf`, permissions)
        const { url } = yield* server("-c", `${folder}/gossip.conf`)
        const as = (user: string) => url.replace("nats://127.0.0.1", `tls://${user}localhost`)
        const NATS_CA = `${folder}/ca.pem`

        yield* node(as("m1:secret-1@"), "m1", { NATS_CA })
        yield* node(as("m2:secret-2@"), "m2", { NATS_CA })
        const people = as("people:secret-4@")
        const ask = (...args: readonly [string, ...ReadonlyArray<string>]) => run(people, ...args, "--tlsca", NATS_CA)
        const status = yield* Effect.retry(
          Effect.filterOrFail(
            ask("status"),
            ({ stdout }) => /^m1 .*\nm2 /m.test(stdout),
            () => "not there yet"
          ),
          pollSchedule
        )
        assert.strictEqual(status.exitCode, 0)
        assert.strictEqual((yield* ask("broadcast", "--node", "m1", '"allowed"')).exitCode, 0)

        const forger = yield* Connection.open({ servers: as("m1:secret-1@"), tls: { ca: NATS_CA } })
        forger.publish("gossip.shop.m2.m3", '{"type":"broadcast","message":"forged"}')
        forger.publish("gossip.shop.m2.m1", '{"type":"broadcast","message":"in my own name"}')
        yield* forger.flush
        const { stdout: known } = yield* Effect.retry(
          Effect.filterOrFail(
            ask("read", "--node", "m2"),
            ({ stdout }) => stdout.includes("in my own name") && stdout.includes("allowed"),
            () => "not there yet"
          ),
          pollSchedule
        )
        assert.notInclude(known, "forged")

        const app = yield* Effect.promise(() =>
          join({ servers: as("app:secret-5@"), cluster: "shop", node: "pod-7", tls: { ca: NATS_CA }, inMemory: true })
        )
        assert.isTrue(yield* Effect.promise(() => app.has("allowed")))
        yield* Effect.promise(() => app.add("from an instance").then(app.close))
        yield* Effect.retry(
          Effect.filterOrFail(ask("read", "--node", "m1"), ({ stdout }) => stdout.includes("from an instance")),
          pollSchedule
        )

        const another = yield* node(as("m1:secret-1@"), "m3", { NATS_CA })
        assert.strictEqual(yield* another.exitCode, 1)
        const anonymous = yield* run(as(""), "read", "--tlsca", NATS_CA)
        assert.strictEqual(anonymous.exitCode, 1)
        assert.match(anonymous.stderr, /^maelstrom-gossip: cannot connect to NATS at .*\n$/)
      })
    )
  )
})

it.live("commands work for users who may not publish to all subjects of the cluster", () =>
  live(
    Effect.gen(function* () {
      const allowed = { feed: ["@any"], reader: ["@any", "a", "b"] }
      const users = Object.entries(allowed).map(([user, addresses]) => ({
        user,
        password: "secret",
        permissions: { publish: addresses.map((to) => `gossip.${cluster}.${to}.cli`), subscribe: "_INBOX.>" }
      }))
      const authorization = { users: [{ user: "node", password: "secret" }, ...users], timeout: 60 }
      const url = yield* configured(JSON.stringify({ authorization }))
      const as = (user: string) => url.replace("//", `//${user}:secret@`)
      yield* Effect.forEach(["a", "b"], (name) => node(as("node"), name))
      const { has, joined } = yield* client(as("node"))
      yield* Effect.all([joined("a", "a", "b"), joined("b", "a", "b")])

      assert.strictEqual((yield* run(as("feed"), "broadcast", "1")).exitCode, 0)
      const args = ["broadcast", "--nats", as("reader"), "--cluster", cluster, "-"]
      assert.strictEqual((yield* runExecutable("2", { args })).exitCode, 0)
      yield* Effect.all([has("a", 2), has("b", 2)])
      assert.sameMembers([...(yield* run(as("reader"), "read")).lines], ["1", "2"])
    })
  )
)
