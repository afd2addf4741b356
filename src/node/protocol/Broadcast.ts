/**
 * The messages of Maelstrom's broadcast workload: its requests, and the replies that it expects.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Schema from "effect/Schema"
import * as SchemaParser from "effect/SchemaParser"
import * as SchemaTransformation from "effect/SchemaTransformation"
import * as Compiled from "./Compiled.ts"
import { body } from "./Message.ts"
import { Value, Values } from "./Value.ts"

const NeighboursRecord = Schema.Record(Schema.String, Schema.Array(Schema.String))
const areNeighbours = Compiled.is(NeighboursRecord)
const decodeNeighbours = SchemaParser.decodeUnknownEffect(NeighboursRecord)

// A topology is validated but not copied. In a cluster of 1,000 nodes, each node gets a topology that lists all 1,000,
// and copying it would dominate the cluster's startup time.
const CheckedNeighbours = Schema.declareConstructor<typeof NeighboursRecord.Type, unknown>()(
  [],
  () => (input, _declaration, options) =>
    areNeighbours(input) ? Effect.succeed(input) : decodeNeighbours(input, options),
  { toCodec: () => Schema.link<typeof NeighboursRecord.Type>()(NeighboursRecord, SchemaTransformation.passthrough()) }
)

// Effect does not compile a union that contains a declaration. Decoding from `Unknown` makes this schema a
// transformation, which `Compiled` keeps out of the union of the other messages.
const Neighbours = Schema.Unknown.check(Schema.makeFilter(Predicate.isNotUndefined)).pipe(
  Schema.decodeTo(CheckedNeighbours)
)

/**
 * Suggests neighbours to every node.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Topology = body("topology", { topology: Neighbours })
/**
 * The answer to `topology`.
 *
 * @category schemas
 * @since 0.1.0
 */
export const TopologyOk = body("topology_ok", {})

/**
 * Asks a node to spread a value.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Broadcast = body("broadcast", { message: Value })
/**
 * Acknowledges a broadcast: the value is stored and will be spread.
 *
 * @category schemas
 * @since 0.1.0
 */
export const BroadcastOk = body("broadcast_ok", {})

/**
 * Asks a node for all values that it knows.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Read = body("read", {})
/**
 * The answer to `read`: all values that the node knows, in the order in which it learned them.
 *
 * @category schemas
 * @since 0.1.0
 */
export const ReadOk = body("read_ok", { messages: Values })
