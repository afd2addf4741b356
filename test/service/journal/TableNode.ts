/**
 * A node with gossip and the table, on standard input and output: `node TableNode.cjs FOLDER DURABILITY`.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as FileJournal from "../../../src/service/journal/FileJournal.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as StdioTransport from "../../../src/node/runtime/transport/StdioTransport.ts"
import * as Table from "./Table.ts"

const [folder = "", durability] = process.argv.slice(2)

Node.run(Layer.merge(Gossip.layer, Table.layer)).pipe(
  FileJournal.keepIn({ folder, durability: durability as FileJournal.Durability, cluster: "shop" }),
  Effect.provide(StdioTransport.layer),
  Effect.provide([NodeServices.layer, Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])]),
  NodeRuntime.runMain
)
