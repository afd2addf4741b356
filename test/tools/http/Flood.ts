/** A flood of connections. It comes from a process of its own, so that it does not delay the client that measures. */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import { head } from "../../service/http/Sidecar.ts"
import * as Processes from "../service/Processes.ts"

export const clients = 32

/** Lets each client send this request on a new connection, again and again, until the scope closes. */
export const start = Effect.fnUntraced(function* (port: number, requestLine: string) {
  const program = `let closed = 0
    const reconnect = () => require("node:net").connect(${port}, "${Processes.loopback}")
      .on("close", () => { if (++closed === ${clients}) console.log("flooding"); reconnect() })
      .resume()
      .write(${JSON.stringify(head(requestLine, "Connection: close"))})
    for (let client = 0; client < ${clients}; client++) reconnect()`
  const flooding = yield* Latch.make()
  yield* Processes.start(process.execPath, ["-e", program], { onLine: () => flooding.openUnsafe() })
  yield* flooding.await
})
