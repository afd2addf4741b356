/**
 * The lock on a folder, between real processes: with the program `flock`, and without it as in a minimal container.
 */
import { execFileSync, spawnSync } from "node:child_process"
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import { dist, emptyFolder, init, linesOf, live, text, writes } from "../../process/Executable.ts"

const unshare = ["unshare", "--map-root-user", "--pid", "--net", "--fork", "--kill-child", "--mount-proc"] as const
const hasNamespaces = spawnSync(unshare[0], [...unshare.slice(1), "true"]).status === 0

const guards = { flock: process.env["PATH"] ?? "", socket: "/nonexistent" }

/** Starts a node on a folder. Returns it once it has answered, or has ended with `refusal`. */
const start = Effect.fnUntraced(function* (folder: string, PATH: string, wrapper: ReadonlyArray<string> = []) {
  const node = [`PATH=${PATH}`, process.execPath, `${yield* dist}/maelstrom-gossip.cjs`, "--data", folder]
  const [command = "", ...args] = [...wrapper, "env", ...node]
  const stdin = Stream.concat(writes(`${init("n1")}\n`), Stream.never)
  const child = yield* ChildProcess.make(command, args, { stdin, killSignal: "SIGKILL" })
  const answer = yield* Effect.option(Queue.take(yield* linesOf(child.stdout)))
  return {
    pid: child.pid,
    refusal: Option.isSome(answer) ? undefined : yield* text(child.stderr),
    // Standard error ends when the node has, also within a wrapper.
    kill: Effect.andThen(
      Effect.sync(() => process.kill(child.pid, "SIGKILL")),
      Effect.andThen(text(child.stderr), Effect.exit(child.exitCode))
    )
  }
})

describe.each(Object.entries(guards))("the lock on a folder, guarded by %s", (guard, PATH) => {
  it.live(
    "a paused process keeps its folder locked, a copy of the folder is not locked, and kill -9 frees the lock",
    () =>
      live(
        Effect.gen(function* () {
          // Too long for the address of a socket.
          const folder = `${yield* emptyFolder}/${"long".repeat(40)}`
          const holder = yield* start(folder, PATH)
          assert.strictEqual(
            Fs.readdirSync(`${folder}/n1`, { withFileTypes: true }).some((entry) => entry.isSocket()),
            guard === "socket" || spawnSync("flock").error !== undefined
          )
          process.kill(holder.pid, "SIGSTOP")
          assert.include((yield* start(folder, PATH)).refusal, `in use by process ${holder.pid}`)
          execFileSync("cp", ["-a", folder, `${folder}-copy`])
          assert.isUndefined((yield* start(`${folder}-copy`, PATH)).refusal)
          yield* holder.kill
          assert.isUndefined((yield* start(folder, PATH)).refusal)
          assert.lengthOf(
            Fs.readdirSync(`${folder}/n1`).filter((name) => /^lock\.[\da-f]+$/.test(name)),
            guard === "socket" ? 1 : 0
          )
        })
      )
  )

  it.live.skipIf(!hasNamespaces)("the lock holds between containers, and is free once its holder is killed", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/${"long".repeat(40)}`
        const holder = yield* start(folder, PATH, unshare)
        assert.include((yield* start(folder, PATH, unshare)).refusal, "in use by process 1 of another container")
        // Also for a container that has the other guard.
        for (const other of Object.values(guards)) assert.include((yield* start(folder, other)).refusal, "in use")
        yield* holder.kill
        assert.isUndefined((yield* start(folder, PATH, unshare)).refusal)
      })
    )
  )

  it.live("if several processes start at once on a killed process's folder, exactly one gets the lock", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* (yield* start(folder, PATH)).kill
        const nodes = yield* Effect.replicateEffect(start(folder, PATH), 3, { concurrency: "unbounded" })
        assert.lengthOf(
          nodes.filter(({ refusal }) => refusal === undefined),
          1
        )
      })
    )
  )
})

describe.skipIf(!Fs.existsSync("/proc/self/stat"))("the lock file of version 0.2.0", () => {
  /** What that version writes, and compares the first two words of a lock file with. */
  const lockOf = (pid: number) => {
    const startTime = Fs.readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)?.split(" ")[19]
    return `${pid} ${Fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()}/${startTime}`
  }

  it.live("a lock of version 0.2.0 holds while its process lives, and that version can read ours", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        Fs.mkdirSync(`${folder}/n1`)
        Fs.writeFileSync(`${folder}/n1/lock`, `${lockOf(process.pid)}\n`)
        assert.include((yield* start(folder, guards.flock)).refusal, `in use by process ${process.pid}`)
        // After a reboot the pid is another process's; after a power cut the file may be empty.
        for (const stale of [`${process.pid} another-boot/1\n`, ""]) {
          Fs.writeFileSync(`${folder}/n1/lock`, stale)
          const holder = yield* start(folder, guards.flock)
          assert.isTrue(Fs.readFileSync(`${folder}/n1/lock`, "utf8").startsWith(`${lockOf(holder.pid)} `))
          yield* holder.kill
        }
      })
    )
  )
})
