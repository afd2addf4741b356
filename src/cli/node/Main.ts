/**
 * The entry points of the plain node's bundle, which has neither the full parser of command lines nor a journal.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Process from "../Process.ts"
import * as GossipFlags from "./GossipFlags.ts"
import * as Node from "./Node.ts"

/** Runs a node as this process, its options read from the environment. */
export const main = (): void =>
  Process.warnOfUnknownVariables.pipe(
    Effect.andThen(Effect.flatMap(Config.all(Node.config), Node.serve)),
    Effect.catchTag("ConfigError", (error) => Process.usage(Process.formatConfigError(error))),
    Process.run
  )

/** Runs a node with these gossip flags as this process. If they need the full parser, it only calls `fallBack`. */
export const mainWithFlags = (args: ReadonlyArray<string>, fallBack: () => void): void =>
  Option.match(Effect.runSync(GossipFlags.read(args)), {
    onNone: fallBack,
    onSome: (options) => Process.run(Effect.andThen(Process.warnOfUnknownVariables, Node.serve(options)))
  })
