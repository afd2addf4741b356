/**
 * An application that is a node with one component: `node LibraryNode.mjs URL CLUSTER NAME set|map`.
 */
import process from "node:process"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import { ReplicatedMap } from "maelstrom-gossip/map/ReplicatedMap"
import * as Node from "maelstrom-gossip/node/Node"
import * as NatsTransport from "maelstrom-gossip/transport/NatsTransport"

const [, , servers = "", cluster = "", node, part] = process.argv
const running = part === "map" ? Node.run(ReplicatedMap.layer) : Node.run(Gossip.layer)
NodeRuntime.runMain(Effect.provide(running, NatsTransport.layer({ servers, cluster, node })))
