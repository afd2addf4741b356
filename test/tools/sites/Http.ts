/**
 * The HTTP client of both the map and etcd. It is as lean as that of `bench -- http`, and opens a connection whenever all are in use.
 */
import { connect, type Socket } from "node:net"
import * as Effect from "effect/Effect"
import { bare, head } from "../../service/http/Sidecar.ts"
import { isComplete } from "../http/Client.ts"
import { loopback, poll, RunFailed, within } from "../service/Processes.ts"

/** The first event of a watch, at the map and at etcd. */
const opened = /synced|created/

const format = (line: string, body: string): string => head(line, `Content-Length: ${body.length}`) + body

/** A client of one server. `request` succeeds with a response of the status 200. `stream` hands on the chunks of one that has no end. */
export const make = Effect.fnUntraced(function* (port: number) {
  const all = new Set<Socket>()
  const idle = new Array<Socket>()
  yield* Effect.addFinalizer(() => Effect.sync(() => all.forEach((socket) => socket.destroy())))
  const take = (): Socket => {
    // The one that has waited longest, so that the server closes none for being idle just as it is used.
    for (let socket = idle.shift(); socket !== undefined; socket = idle.shift()) if (socket.writable) return socket
    const socket = connect({ port, host: loopback, noDelay: true }).on("error", () => undefined)
    all.add(socket.on("close", () => all.delete(socket)))
    return socket
  }
  const request = (line: string, body = "") =>
    Effect.callback<string, RunFailed>((resume) => {
      const socket = take()
      let response = ""
      const finish = () => {
        idle.push(socket.off("data", onData).off("close", finish))
        const isOk = response.startsWith("HTTP/1.1 200")
        resume(
          isOk ? Effect.succeed(response) : Effect.fail(new RunFailed({ message: `${line}: ${response || "closed"}` }))
        )
      }
      const onData = (chunk: Buffer) => {
        response += chunk.toString("latin1")
        if (isComplete(response)) finish()
      }
      socket.on("data", onData).on("close", finish).write(format(line, body))
      return Effect.sync(() => socket.off("close", finish).destroy())
    })
  const stream = Effect.fnUntraced(function* (line: string, body: string, onChunk: (text: string) => void) {
    // After the saturation, idle connections may have taken all that a node allows. It then refuses another until it has seen them close.
    for (const unused of idle.splice(0)) unused.destroy()
    const open = Effect.gen(function* () {
      const { read, socket, write } = yield* bare(port)
      yield* write(format(line, body))
      return { socket, response: yield* read(opened) }
    })
    const { socket } = yield* within(10, line)(poll(open, ({ response }) => opened.test(response)))
    socket.on("data", (chunk: Buffer) => onChunk(chunk.toString("latin1"))).resume()
  })
  return { request, stream }
})
