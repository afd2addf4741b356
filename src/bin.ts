#!/usr/bin/env node
/**
 * The entry point of the executable. It loads only the bundle that its arguments need.
 *
 * A cluster starts many nodes, and each needs only a part of the code. So the build makes three bundles: the plain
 * node, `serve`, and the other commands. They are CommonJS, because Node 20 takes longer to load ES modules.
 */
import * as Module from "node:module"
import type * as PlainNode from "./cli/node/Main.ts"

/** `GossipFlags.names`, joined by spaces. The build inserts them, because importing that module would load Effect. */
declare const gossipFlagNames: string

// From version 22.1 on, Node can cache compiled code for the next start.
Module.enableCompileCache?.()
// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { argv, env } = process
const args = argv.slice(2)
// The plain node's bundle has no journal.
const mayBePlain =
  env["MAELSTROM_GOSSIP_DATA"] === undefined &&
  env["MAELSTROM_GOSSIP_DURABILITY"] === undefined &&
  args.every((arg, index) => index % 2 === 1 || gossipFlagNames.split(" ").includes(arg))
// Only flags and their values may come before a command.
const isFlag = (arg = ""): boolean => arg.startsWith("-")
const isServe =
  args.includes("serve") &&
  args
    .slice(0, args.indexOf("serve"))
    .every((arg, index) => isFlag(arg) || (isFlag(args[index - 1]) && !args[index - 1]?.includes("=")))
const load = Module.createRequire(__filename)
const loadPlainNode = (): typeof PlainNode => load("./cli/Node.cjs")
const runFullParser = (): void => {
  const { main }: { readonly main: () => void } = load(isServe ? "./cli/Serve.cjs" : "./cli/Main.cjs")
  main()
}

if (!mayBePlain) runFullParser()
else if (args.length === 0) loadPlainNode().main()
else loadPlainNode().mainWithFlags(args, runFullParser)
// Node writes that cache only on exit, and Maelstrom stops its nodes with SIGKILL.
Module.flushCompileCache?.()
