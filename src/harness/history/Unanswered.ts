/**
 * Diagnoses client timeouts. Often the node did write a reply, but a malformed or late one.
 */
import { print } from "../../node/protocol/JsonText.ts"
import { keepDigits } from "../../node/protocol/Literals.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import type { History, Operation, Silence, Transmission } from "./History.ts"
import { isTimedOut } from "./OperationCause.ts"
import { bodyOf } from "./Transmissions.ts"
import * as MessageType from "./MessageType.ts"

type Traffic = Pick<History, "transmissions" | "unended" | "silences">

/** Ids are compared digit by digit, because a node may have written `1.0` for `1`. */
const exactBodyOf = ({ text }: Transmission) => bodyOf({ text: keepDigits(text) })

const isReplyTo = (request: Transmission, answer: Transmission): boolean =>
  exactBodyOf(answer)["in_reply_to"] === exactBodyOf(request)["msg_id"]

/** Whether the network has rejected a message for an unknown name. It then ignores all further output of the node. */
const isRejected = ({ fate }: Transmission): boolean => fate._tag === "Dropped" && fate.why === "nobody"

const isClient = (name: string): boolean => /^c\d+$/.test(name)

/**
 * Whether the false `src` of a message can explain why a request got no reply. A proxy's false `src` is harmless: a
 * node may forward a request in the client's name, or answer a client in the name of another node.
 */
const isHarmfulSpoof = (message: Transmission, request: Transmission, silences: ReadonlyArray<Silence>): boolean => {
  const { by, dest, src } = message
  // A silence has no `src` if the message was rejected for its `dest`.
  if (isRejected(message)) return silences.some((silence) => silence.node === by && silence.src === src)
  // The node has copied the request's `src` and `dest` into its reply, instead of swapping them.
  if (src === request.src && dest === request.dest) return true
  return !isClient(src) && !isClient(dest)
}

/**
 * What the node did instead of replying properly, phrased to follow its name; undefined if the history shows no such
 * mistake. What the node wrote after `until`, when the client gave up, is no reason for the timeout.
 */
export const explainRequest = (
  { silences = [], transmissions, unended = {} }: Traffic,
  request: Transmission,
  until = Infinity
): string | undefined => {
  const { dest: node, id, src: client } = request
  const { msg_id: asked } = exactBodyOf(request)
  const isReply = (one: Transmission) => one.id > id && one.dest === client && exactBodyOf(one)["in_reply_to"] === asked
  // Any node may reply, under any known name. For example, a leader may answer a request that a follower has forwarded.
  if (transmissions.some((one) => isReply(one) && !isRejected(one))) return undefined
  const written = transmissions.filter((one) => one.id > id && (one.by ?? one.src) === node)
  const later = written.filter(({ sent }) => sent <= until)
  const spoofed = later.find((one) => one.by !== undefined && isHarmfulSpoof(one, request, silences))
  if (spoofed !== undefined) {
    const what = MessageType.describe(spoofed.type)
    return `wrote ${what} with ${spoofed.src} as its src, which must be the name of the node`
  }
  const answer = later.find(({ dest }) => dest === client)
  if (answer !== undefined) {
    const { in_reply_to: replied } = exactBodyOf(answer)
    if (replied === asked) return undefined
    const has = replied === undefined ? "without in_reply_to" : `with in_reply_to ${print(replied)}`
    return `wrote ${MessageType.describe(answer.type)} ${has}, which must be ${print(asked)}, the msg_id of the request`
  }
  // The unended line is the last that the node wrote, so it began after all of the node's messages.
  const line = later.length === written.length ? unended[node] : undefined
  return line === undefined ? undefined : `printed ${line} without a line feed at its end`
}

/** {@link explainRequest} for the request of an operation that timed out. */
export const explainOperation = (
  history: Traffic,
  { client, completed, f, invoked }: Operation
): string | undefined => {
  const request = history.transmissions.find(
    ({ sent, src, type }) => src === client && type === f && sent >= invoked && sent <= completed
  )
  return request === undefined ? undefined : explainRequest(history, request, completed)
}

/** A reply to the request of an operation that has timed out. */
interface LateReply<Op extends Operation> {
  readonly operation: Op
  readonly request: Transmission
  readonly answer: Transmission
}

/** The replies to these operations from any node, in the order in which they were sent. */
function* repliesTo<Op extends Operation>(
  transmissions: History["transmissions"],
  timedOut: ReadonlyArray<Op>
): Generator<LateReply<Op>> {
  const byClient = new Map(timedOut.map((operation) => [operation.client, operation]))
  // A client sends nothing after a timeout, so its last request is the one that timed out.
  const requests = new Map(transmissions.filter(({ src }) => byClient.has(src)).map((one) => [one.src, one]))
  for (const answer of transmissions) {
    const request = requests.get(answer.dest)
    const operation = byClient.get(answer.dest)
    if (request === undefined || operation === undefined || !isReplyTo(request, answer)) continue
    yield { operation, request, answer }
  }
}

/** The replies that these operations got after their timeouts, from any node. */
export const findLateReplies = <Op extends Operation>(
  transmissions: History["transmissions"],
  timedOut: ReadonlyArray<Op>
): ReadonlyMap<Op, RawBody> => {
  const replies = new Map<Op, RawBody>()
  for (const { answer, operation } of repliesTo(transmissions, timedOut)) replies.getOrInsert(operation, bodyOf(answer))
  return replies
}

/** The first reply that was sent after its client had timed out, and the matching request. */
export const firstLateReply = ({
  operations,
  transmissions
}: Pick<History, "operations" | "transmissions">): LateReply<Operation> | undefined =>
  repliesTo(transmissions, operations.filter(isTimedOut)).find(
    ({ answer, operation }) => answer.sent >= operation.completed
  )
