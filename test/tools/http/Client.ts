/**
 * The HTTP/1.1 client that every server is measured with. It is lean, as wrk is, because it shares the cores with the servers.
 */
import type { Socket } from "node:net"
import * as Effect from "effect/Effect"
import { bare } from "../../service/http/Sidecar.ts"
import { concurrently, indices, roundRobin, RunFailed } from "../service/Processes.ts"

/** A closed loop: each connection has one request in flight. */
export interface Load {
  /** Connections go to these in turn. */
  readonly ports: ReadonlyArray<number>
  readonly inFlight: number
  /** The text of the next request; undefined ends the load. */
  readonly next: () => string | undefined
  /** What every response must have, besides the status 200. */
  readonly expected: string
}

export const isComplete = (response: string): boolean => {
  const headEnd = response.indexOf("\r\n\r\n")
  if (headEnd === -1) return false
  const length = /^content-length: (\d+)/im.exec(response)?.[1]
  return length === undefined
    ? /\r\n0\r\n(?:.+\r\n)*\r\n$/.test(response)
    : response.length >= headEnd + 4 + Number(length)
}

const loop = (socket: Socket, { expected, next }: Load) =>
  Effect.callback<number, RunFailed>((resume) => {
    let response = ""
    let answered = 0
    const fail = (message: string) => resume(Effect.fail(new RunFailed({ message })))
    const sendNext = () => {
      const request = next()
      if (request === undefined) resume(Effect.succeed(answered))
      else socket.write(request)
    }
    socket.on("close", () => fail("a server has closed a connection"))
    socket.setNoDelay().on("data", (chunk: Buffer) => {
      response += chunk.toString("latin1")
      if (!isComplete(response)) return
      if (!response.startsWith("HTTP/1.1 200") || !response.includes(expected))
        return fail(`a server has answered ${response}`)
      response = ""
      answered++
      sendNext()
    })
    sendNext()
  })

/** Runs a load over connections of its own. Returns how many requests were answered, and how long that took. */
export const run = Effect.fnUntraced(function* (load: Load) {
  const opened = yield* Effect.forEach(indices(load.inFlight), (index) => bare(roundRobin(load.ports, index)))
  const beginMs = performance.now()
  const counts = yield* Effect.forEach(opened, ({ socket }) => loop(socket, load), concurrently)
  return { answered: counts.reduce((sum, count) => sum + count), elapsedMs: performance.now() - beginMs }
}, Effect.scoped)
