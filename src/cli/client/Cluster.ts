/**
 * What the commands that are clients of a cluster on NATS share: their flags, their connection, and the choice of a node.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Flag from "effect/cli/Flag"
import * as Message from "../../node/protocol/Message.ts"
import { Values } from "../../node/protocol/Value.ts"
import * as Connection from "../../service/nats/Connection.ts"
import * as Requests from "../../service/nats/Requests.ts"
import * as Flags from "../flags/Flags.ts"
import * as NatsFlags from "../flags/NatsFlags.ts"
import * as Process from "../Process.ts"

/** The flags of these commands. */
export const flags = Flags.parsers({
  ...NatsFlags.described,
  node: Flags.describe(
    "--node NAME",
    "The node to ask (any)",
    Flags.last(Flag.String("node")).pipe(
      Flag.withMetavar("name"),
      Flag.map((name): string | undefined => name),
      Flag.withDefault(undefined)
    )
  )
})

/** Sends requests to the nodes of a cluster. */
export type Client = Requests.Client

/** The sender name in these commands' subjects, to which NATS permissions refer. */
const self = "cli"

/** Connects to a cluster for as long as `use` runs. Errors become one line, with exit code 1. */
export const withClient = <A, E extends { readonly message: string }, R>(
  options: NatsFlags.Options,
  use: (client: Client) => Effect.Effect<A, E, R>
) =>
  Effect.flatMap(NatsFlags.connection(options, "see --help"), ({ cluster, ...servers }) =>
    Connection.open({ ...servers, name: `maelstrom-gossip ${cluster}` }).pipe(
      Effect.flatMap((connection) => use(Requests.make(connection, cluster, self))),
      Effect.scoped,
      Effect.mapError(({ message }) => new Process.Failed({ message }))
    )
  )

const getNodeName = {
  request: { type: "gossip_status" },
  reply: Message.body("gossip_status_ok", { node: Schema.String })
}

/** The name of a node that answers: the given one, or any. Each node has its own order of values, so a command stays with one. */
export const pickNode = ({ ask }: Client, node: string | undefined) =>
  Effect.map(ask(node, getNodeName), (status) => status.node)

const ReadOk = Message.body("read_ok", { messages: Values, next: Schema.Int })

/** Reads the page of a node's values that follows the first `after`. With `wait_ms`, the node may wait that long for one. */
export const readPage = (
  { ask }: Client,
  node: string,
  fields: { readonly after: number; readonly wait_ms?: number }
) =>
  // An offset means nothing to the next process of this node, which may have learned the values in another order.
  ask(node, { request: { type: "read", ...fields }, reply: ReadOk, isFollowUp: fields.after > 0 })
