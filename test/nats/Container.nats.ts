/**
 * The entry point, variables and probes of the container in docs/service/OPERATIONS.md, without a container.
 */
import { spawn } from "node:child_process"
import { networkInterfaces } from "node:os"
import { dirname, relative, resolve as resolvePath } from "node:path"
import { text } from "node:stream/consumers"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import { dist, emptyFolder, file, live, root } from "../process/Executable.ts"
import { freePort, pollSchedule, server } from "./Servers.ts"

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"))

/** Only root can become another user; anybody else already is one. */
const user = process.getuid?.() === 0 ? { uid: 1000, gid: 1000 } : undefined

const decodeReport = Schema.decodeUnknownEffect(Schema.Struct({ sharedObjects: Schema.Array(Schema.String) }))

/** Copies this Node to `bin/node`. Some builds, such as conda-forge's, also need shared libraries from `../lib`. */
const copyNode = Effect.fnUntraced(function* (folder: string) {
  const fs = yield* FileSystem.FileSystem
  const prefix = resolvePath(process.execPath, "../..")
  const { sharedObjects } = yield* decodeReport(process.report.getReport())
  const copy = (from: string, to: string) =>
    Effect.andThen(fs.makeDirectory(dirname(to), { recursive: true }), fs.copyFile(from, to))
  yield* copy(process.execPath, `${folder}/bin/node`)
  for (const library of sharedObjects.filter((path) => path.startsWith(`${prefix}/`)))
    yield* copy(library, `${folder}/${relative(prefix, library)}`)
})

/** The image and the volume. The image has a Node of its own, because another user may not reach this one. */
const files = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const folder = yield* emptyFolder
  yield* fs.copy(yield* dist, `${folder}/opt/gossip`)
  yield* copyNode(folder)
  yield* fs.makeDirectory(`${folder}/data`)
  yield* fs.chmod(folder, 0o755)
  if (user !== undefined) yield* fs.chown(`${folder}/data`, user.uid, user.gid)
  return folder
})

const request = (url: string, options?: RequestInit) =>
  Effect.tryPromise(async () => {
    const response = await fetch(url, options)
    return { status: response.status, body: await response.text() }
  })

const untilStatus = (status: number, url: string) =>
  Effect.retry(
    Effect.filterOrFail(request(url), (response) => response.status === status),
    pollSchedule
  )

it.live(
  "the manual's container runs as another user, logs JSON, keeps its volume, and once synced is ready without NATS",
  () =>
    live(
      Effect.gen(function* () {
        const page = yield* file(root, "docs/service/OPERATIONS.md")
        const folder = yield* files
        const nats = yield* server("--user", "app", "--pass", "s3cr3t")
        const httpPort = yield* freePort
        const metricsPort = yield* freePort
        // What Kubernetes would fill in, and what differs on this machine.
        const local: Readonly<Record<string, string>> = {
          "metadata.name": "shop-0",
          "status.podIP": hasIpv6 ? "::1" : "127.0.0.1",
          password: "s3cr3t",
          "nats://nats:4222": nats.url,
          "/data": `${folder}/data`,
          8080: `${httpPort}`,
          9464: `${metricsPort}`
        }
        const env = Object.fromEntries(
          [...page.matchAll(/- \{ name: ([A-Z_]+), .*: "?([^"\s]+)"?(?: \})+$/gm)].map(([, name = "", value = ""]) => [
            name,
            local[value] ?? value
          ])
        )
        const [program, script, ...args]: ReadonlyArray<string> = JSON.parse(/^ENTRYPOINT (.*)$/m.exec(page)?.[1] ?? "")
        const probe = (kind: string) => {
          const [, path, port = ""] = new RegExp(`${kind}Probe: .*path: (\\S+), port: (\\d+)`).exec(page) ?? []
          return `http://${hasIpv6 ? "[::1]" : "127.0.0.1"}:${local[port]}${path}`
        }

        const start = Effect.gen(function* () {
          const child = yield* Effect.acquireRelease(
            Effect.sync(() =>
              spawn(`${folder}/bin/${program}`, [`${folder}${script}`, ...args], { env, cwd: "/", ...user })
            ),
            (started) => Effect.sync(() => started.kill("SIGKILL"))
          )
          const ended = Promise.all([new Promise((resolve) => child.once("exit", resolve)), text(child.stderr)])
          const failIfEnded = Effect.flatMap(
            Effect.promise(() => ended),
            ([, log]) => Effect.die(log)
          )
          yield* Effect.raceFirst(untilStatus(200, probe("startup")), failIfEnded)
          const stop = Effect.promise(() => {
            child.kill("SIGTERM")
            return ended
          })
          return { stop }
        })

        const key = `http://127.0.0.1:${httpPort}/v1/keys/k`
        const { stop } = yield* start
        yield* untilStatus(200, probe("readiness"))
        assert.strictEqual((yield* request(key, { method: "PUT", body: "1" })).status, 200)
        yield* nats.kill
        yield* untilStatus(503, new URL("/readyz", probe("readiness")).href)
        assert.strictEqual((yield* request(probe("readiness"))).status, 200)
        assert.strictEqual((yield* request(probe("liveness"))).status, 200)
        const [exitCode, log] = yield* stop
        assert.strictEqual(exitCode, 130)
        assert.notInclude(log, "s3cr3t")
        for (const line of log.trimEnd().split("\n"))
          assert.containsAllKeys(JSON.parse(line), ["timestamp", "level", "message"])

        // NATS is still away.
        const restarted = yield* start
        yield* untilStatus(200, probe("readiness"))
        assert.strictEqual((yield* request(key)).body, "1")
        const fs = yield* FileSystem.FileSystem
        assert.deepStrictEqual(yield* fs.readDirectory(`${folder}/data`), ["shop-0"])

        // A pod with a new volume stays out of service until it has caught up.
        yield* restarted.stop
        yield* fs.remove(`${folder}/data/shop-0`, { recursive: true })
        yield* start
        yield* untilStatus(503, key)
        for (const url of [probe("readiness"), new URL(new URL(probe("readiness")).pathname, key).href])
          assert.strictEqual((yield* request(url)).status, 503)
        yield* nats.start
        yield* untilStatus(200, probe("readiness"))
      })
    )
)
