/**
 * Why a client got no answer, as far as one can see. Often the node has written one, but not so that it was an answer.
 */
import * as Result from "effect/Result"
import { print } from "../../protocol/JsonText.ts"
import * as Wire from "../../protocol/Wire.ts"
import type { History, Operation, Transmission } from "./History.ts"

/** The reason of an operation whose client has waited in vain. */
export const timedOut = "no answer in time"

const bodyOf = ({ text }: Transmission): Wire.RawBody =>
  Result.match(Wire.envelope(text), { onFailure: () => ({}), onSuccess: ({ body }) => body })

/** What a node did instead of answering this request, in words that follow its name; undefined if it wrote nothing to the client. */
export const explainRequest = (
  { transmissions, unended = {} }: Pick<History, "transmissions" | "unended">,
  request: Transmission
): string | undefined => {
  const { dest: node, id, src: client } = request
  const later = transmissions.filter((one) => one.id > id && (one.by ?? one.src) === node)
  const disguised = later.find(({ by }) => by !== undefined)
  if (disguised !== undefined) {
    return `wrote ${disguised.type} with ${disguised.src} as its src, which must be the name of the node`
  }
  const answer = later.find(({ dest }) => dest === client)
  if (answer !== undefined) {
    const { in_reply_to: replied } = bodyOf(answer)
    const { msg_id: asked } = bodyOf(request)
    if (replied === asked) return undefined
    const has = replied === undefined ? "without in_reply_to" : `with in_reply_to ${print(replied)}`
    return `wrote ${answer.type} ${has}, which must be ${print(asked)}, the msg_id of the request`
  }
  const line = unended[node]
  return line === undefined ? undefined : `printed ${line} without a line feed at its end`
}

/** The same for an operation that got no answer. */
export const explainOperation = (
  history: Pick<History, "transmissions" | "unended">,
  { client, completed, f, invoked }: Operation
): string | undefined => {
  const request = history.transmissions.find(
    ({ sent, src, type }) => src === client && type === f && sent >= invoked && sent <= completed
  )
  return request === undefined ? undefined : explainRequest(history, request)
}

/** The first answer that was written after its client had given up, and the request that it answers. */
export const firstLateReply = ({
  operations,
  transmissions
}: Pick<History, "operations" | "transmissions">): { request: Transmission; answer: Transmission } | undefined => {
  const gaveUp = new Map(
    operations.flatMap(({ client, completed, reason }) => (reason === timedOut ? [[client, completed]] : []))
  )
  // A client that gives up asks nothing more, so it has waited in vain for its last request.
  const requests = new Map(transmissions.filter(({ src }) => gaveUp.has(src)).map((one) => [one.src, one]))
  for (const answer of transmissions) {
    const request = requests.get(answer.dest)
    if (request === undefined || answer.sent < (gaveUp.get(answer.dest) ?? 0)) continue
    if (bodyOf(answer)["in_reply_to"] === bodyOf(request)["msg_id"]) return { request, answer }
  }
  return undefined
}
