/**
 * Keys and values as a command gets them: in arguments, on standard input or in a file. Each is taken whole and
 * unaltered, or refused.
 */
import { isUtf8 } from "node:buffer"
import { createReadStream } from "node:fs"
import * as NodeStream from "@effect/platform-node/NodeStream"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Issue from "../../node/protocol/Issue.ts"
import { printCompact } from "../../node/protocol/JsonText.ts"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Shell from "../../node/text/Shell.ts"
import * as Words from "../../node/text/Words.ts"
import type { Client } from "../../service/client/Client.ts"
import { fromUser } from "../../service/client/RequestJson.ts"
import { Key, limits } from "../../service/map/Messages.ts"
import * as Process from "../Process.ts"

/**
 * Refuses arguments that are not UTF-8. Node has already replaced their bad bytes with U+FFFD, which would make two
 * keys one. Only Linux shows the original bytes; elsewhere, a U+FFFD that was typed is refused too.
 */
export const checkEncoding = Effect.gen(function* () {
  const suspect = (yield* (yield* Stdio.Stdio).args).findIndex((arg) => arg.includes("\uFFFD"))
  if (suspect === -1) return
  const original = yield* Effect.result((yield* FileSystem.FileSystem).readFile("/proc/self/cmdline"))
  if (Result.isSuccess(original) && isUtf8(original.success)) return
  return yield* Process.usage(`argument ${suspect + 1} is not UTF-8; convert it, for instance with iconv`)
})

/** The argument KEY. */
export const keyArgument = Argument.String("KEY").pipe(
  Argument.withDescription(`Any text of up to ${limits.keyBytes} bytes; after --, it may begin with a dash`)
)

const decodeKey = Schema.decodeEffect(Key)

/** Refuses a key that nodes would refuse, before any is asked. */
export const checkKey = (key: string): Effect.Effect<string, Process.UsageError> =>
  Effect.mapError(decodeKey(key), ({ issue }) => Process.usage(Issue.format(issue, ["KEY"])))

/** Parses an argument as a JSON value. If it is not JSON, `alternative` is appended to the error message. */
export const parseArgument = (
  text: string,
  alternative = "",
  name = "VALUE"
): Effect.Effect<Value, Process.UsageError> => {
  const quoted = Shell.quote(JSON.stringify(text))
  const hint = `${name}: must be JSON, quoted for the shell; a text is written as ${quoted}${alternative}`
  return Effect.mapError(Effect.fromResult(readValue(fromUser(text), name, hint)), Process.usage)
}

/** The name of an input in messages: its path, or "standard input" for `-`. */
export const nameOf = (file: string): string => (file === "-" ? "standard input" : file)

/** The bytes of a file, or of standard input for `-`. */
export const bytesOf = (file: string): Stream.Stream<Uint8Array, Process.Failed | Process.UsageError, Stdio.Stdio> => {
  // `FileSystem.stream` reads at positions, which a pipe such as `<(curl …)` does not have.
  const bytes: Stream.Stream<Uint8Array, Error, Stdio.Stdio> =
    file === "-"
      ? Stream.unwrap(Effect.map(Stdio.Stdio, ({ stdin }) => stdin))
      : NodeStream.fromReadable({ evaluate: () => createReadStream(file), onError: (error) => error as Error })
  return Stream.mapError(bytes, (error) => {
    const message = `${nameOf(file)} cannot be read (${error.message})`
    return file === "-" ? new Process.Failed({ message }) : Process.usage(message)
  })
}

/** The upper limit of NATS's `max_payload`. */
const maxInputBytes = 64 * 1024 * 1024

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true })

/** Decodes the bytes of a value. A byte order mark stays. */
export const decodeValue = (bytes: Uint8Array): Result.Result<string, string> =>
  Result.try({ try: () => utf8.decode(bytes), catch: () => "not UTF-8" })

/** All of a file, or of standard input for `-`, as the text of a value. */
export const readText = Effect.fnUntraced(function* (file: string) {
  let size = 0
  const chunks = yield* Stream.runCollect(
    Stream.takeWhile(bytesOf(file), ({ length }) => (size += length) <= maxInputBytes)
  )
  if (size > maxInputBytes)
    return yield* Process.usage(`${nameOf(file)}: is longer than ${Words.number(maxInputBytes)} bytes`)
  const text = Effect.fromResult(decodeValue(Buffer.concat(chunks)))
  return yield* Effect.mapError(text, (reason) => Process.usage(`${nameOf(file)}: is ${reason}`))
})

/** Indentation and escapes make a text longer than the JSON that is sent, but hardly by more than this factor. */
const maxShrinkage = 16

/** The longest text that is worth parsing. */
export const maxTextLength = ({ bytes }: Client["limit"]): number => Math.max(maxShrinkage * bytes, 1024 * 1024)

/** The reason for refusing a value that no request can carry. */
export const tooLarge = ({ bytes, source }: Client["limit"]): string =>
  `is larger than the ${Words.number(bytes)} bytes that a request may have (${source})`

/** Whether a JSON text is too large for a request. This runs before the check of its numbers, which is much slower. */
const isTooLarge = (text: string, limit: Client["limit"]): boolean => {
  if (text.length <= limit.bytes) return false
  if (text.length > maxTextLength(limit)) return true
  return Result.getOrElse(
    Result.try(() => printCompact(JSON.parse(text)).length > limit.bytes),
    () => false
  )
}

/** Parses one value among those of an input. */
export const parseText = (text: string, limit: Client["limit"]): Result.Result<Value, string> =>
  isTooLarge(text, limit) ? Result.fail(tooLarge(limit)) : readValue(fromUser(text), "value", "not JSON")

/** Parses the text of a file as one JSON value. */
export const parseFile = (
  file: string,
  text: string,
  limit: Client["limit"]
): Effect.Effect<Value, Process.Failed | Process.UsageError> => {
  const json = text.replace(/^\uFEFF/, "")
  if (isTooLarge(json, limit))
    return Effect.fail(new Process.Failed({ message: `${nameOf(file)}: ${tooLarge(limit)}` }))
  const value = readValue(fromUser(json), "VALUE", "must be one JSON value; --text takes it as plain text")
  return Effect.mapError(Effect.fromResult(value), (reason) => Process.usage(`${nameOf(file)}: ${reason}`))
}
