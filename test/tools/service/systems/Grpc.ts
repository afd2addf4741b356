/**
 * As much of gRPC and protobuf as three calls to etcd need, on `node:http2`.
 *
 * The load generator shares the cores with the servers, so a library on top of `node:http2` would only lower etcd's figures.
 */
import { type ClientHttp2Stream, connect as connectHttp2, type IncomingHttpHeaders } from "node:http2"
import * as Effect from "effect/Effect"
import { RunFailed } from "../Processes.ts"

const wireType = { varint: 0, bytes: 2 }

const varint = (value: number): Array<number> =>
  value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varint(value >>> 7)]

/** Encodes a protobuf message from its fields, by number. */
export const encode = (fields: Record<number, Buffer | string | true>): Buffer =>
  Buffer.concat(
    Object.entries(fields).flatMap(([number, value]) => {
      if (value === true) return [Buffer.from([...varint(Number(number) * 8 + wireType.varint), 1])]
      const bytes = Buffer.from(value)
      return [Buffer.from([...varint(Number(number) * 8 + wireType.bytes), ...varint(bytes.length)]), bytes]
    })
  )

/** All values of one field of a protobuf message. etcd's replies have no fields of fixed width. */
const decodeField = (message: Buffer, number: number): Array<Buffer | number> => {
  let offset = 0
  const readVarint = (): number => {
    const byte = message.readUInt8(offset++)
    return byte < 0x80 ? byte : (byte & 0x7f) + 0x80 * readVarint()
  }
  const values: Array<Buffer | number> = []
  while (offset < message.length) {
    const tag = readVarint()
    const first = readVarint()
    const value = (tag & 7) === wireType.bytes ? message.subarray(offset, (offset += first)) : first
    if (tag >>> 3 === number) values.push(value)
  }
  return values
}

/** The values of a field that holds bytes or messages. */
export const bytesOf = (message: Buffer, number: number) =>
  decodeField(message, number).filter((value) => typeof value !== "number")

/** The value of a field that holds an integer. */
export const integerOf = (message: Buffer, number: number): number =>
  decodeField(message, number).find((value) => typeof value === "number") ?? 0

/** Before each message: a byte that says "not compressed", and the length. */
const prefixLength = 5

const frame = (message: Buffer): Buffer => {
  const prefix = Buffer.alloc(prefixLength)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

const readMessages = (stream: ClientHttp2Stream, onMessage: (message: Buffer) => void): void => {
  let pending = Buffer.alloc(0)
  stream.on("data", (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk])
    while (pending.length >= prefixLength) {
      const end = prefixLength + pending.readUInt32BE(1)
      if (pending.length < end) return
      onMessage(pending.subarray(prefixLength, end))
      pending = pending.subarray(end)
    }
  })
}

/** Opens one HTTP/2 connection, which all calls share. */
export const connect = Effect.fnUntraced(function* (url: string) {
  const session = yield* Effect.acquireRelease(
    // The calls report what goes wrong.
    Effect.sync(() => connectHttp2(url).on("error", () => {})),
    (opened) => Effect.sync(() => opened.destroy())
  )
  const open = (method: string, onClose: (error: () => RunFailed) => void) => {
    const stream = session.request({
      ":method": "POST",
      ":path": method,
      "content-type": "application/grpc",
      te: "trailers"
    })
    let reason: unknown = "no reply"
    const onHeaders = (headers: IncomingHttpHeaders) => (reason = headers["grpc-message"] ?? reason)
    stream.on("response", onHeaders).on("trailers", onHeaders)
    stream.on("error", (error) => (reason = error))
    // Lazy, because most streams close after a reply, and an error costs a stack trace.
    return stream.on("close", () => onClose(() => new RunFailed({ message: `${url}${method}: ${String(reason)}` })))
  }
  return {
    /** A unary call. */
    call: (method: string, request: Buffer) =>
      Effect.callback<Buffer, RunFailed>((resume) => {
        const stream = open(method, (error) => resume(Effect.failSync(error)))
        readMessages(stream, (message) => resume(Effect.succeed(message)))
        stream.end(frame(request))
      }),
    /** A streaming call that stays open. It returns with the first reply; `onMessage` gets all. */
    subscribe: (method: string, request: Buffer, onMessage: (message: Buffer) => void) =>
      Effect.callback<void, RunFailed>((resume) => {
        const stream = open(method, (error) => resume(Effect.failSync(error)))
        readMessages(stream, (message) => {
          onMessage(message)
          resume(Effect.void)
        })
        stream.write(frame(request))
      })
  }
})
