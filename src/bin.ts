#!/usr/bin/env node
/**
 * The entry point of the executable. It loads only the bundle that its arguments need.
 *
 * A cluster starts many nodes, and each needs only a part of the code. So the build makes three bundles: the plain
 * node, `serve`, and the other commands. They are CommonJS, so that Node need not start its ES module loader.
 */
import { writeSync } from "node:fs"
import * as Module from "node:module"
import type * as PlainNode from "./cli/node/Main.ts"

/** `GossipFlags.names`, joined by spaces. The build inserts them, because importing that module would load Effect. */
declare const gossipFlagNames: string

// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { argv, env, execPath, exit, versions } = process
// An older Node would start, and then fail at the first function that it lacks.
if (Number.parseInt(versions.node) < 26) {
  writeSync(2, `maelstrom-gossip: needs Node.js 26 or later, but ${execPath} is ${versions.node}; see nodejs.org\n`)
  exit(2)
}

// Cache the compiled code for the next start.
Module.enableCompileCache()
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
// Node writes the compile cache only on exit, and Maelstrom stops its nodes with SIGKILL.
Module.flushCompileCache()
