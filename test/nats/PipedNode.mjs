/**
 * A node with the set and the map on NATS, whose clients write to its standard input: `node PipedNode.mjs URL CLUSTER NAME FOLDER`. So they can ask it while
 * its server or its link is down.
 */
import process from "node:process"
import { createInterface } from "node:readline"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as Stream from "effect/Stream"
import { Gossip, Node, Settings, Transport, Wire } from "maelstrom-gossip"
import { ReplicatedMap } from "maelstrom-gossip/map/ReplicatedMap"
import * as FileJournal from "maelstrom-gossip/journal/FileJournal"
import * as NatsTransport from "maelstrom-gossip/transport/NatsTransport"

const [, , servers = "", cluster = "", node, folder = ""] = process.argv

/** @param {{ readonly dest: string }} message */
const isToClient = ({ dest }) => dest.startsWith("client")

const piped = Transport.Transport.use((nats) => {
  const lines = Stream.suspend(() => Stream.orDie(Stream.fromAsyncIterable(createInterface(process.stdin), String)))
  const transport = Transport.Transport.of({
    ...nats,
    incoming: Stream.merge(nats.incoming, lines),
    send: (messages) => {
      for (const reply of messages.filter(isToClient)) process.stdout.write(`${Wire.printer()(reply)}\n`)
      return nats.send(messages.filter((message) => !isToClient(message)))
    }
  })
  return Effect.provideService(
    Node.run(Layer.merge(Gossip.Gossip.layer, ReplicatedMap.layer)),
    Transport.Transport,
    transport
  )
})

piped.pipe(
  FileJournal.keepIn({ folder }),
  Effect.provideService(Settings.Publish, true),
  Effect.provide([NatsTransport.layer({ servers, cluster, node }), NodeServices.layer]),
  Effect.provide(Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])),
  NodeRuntime.runMain
)
