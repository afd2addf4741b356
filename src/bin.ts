#!/usr/bin/env node
/**
 * The entry point of the executable. It loads only the bundle that its arguments need.
 *
 * A cluster starts many nodes, and each needs only a part of the code. So the build makes three bundles: the plain
 * node, `serve`, and the other commands. They are CommonJS, because Node 20 takes longer to load ES modules.
 */
import * as Module from "node:module"
import { join } from "node:path"

// From version 22.1 on, Node can cache compiled code for the next start.
Module.enableCompileCache?.()
// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { argv, env } = process
const args = argv.slice(2)
// The plain node's bundle has no journal.
const isPlain = args.length === 0 && env["MAELSTROM_GOSSIP_DATA"] === undefined
// Only flags and their values may come before a command.
const isFlag = (arg = ""): boolean => arg.startsWith("-")
const isServe =
  args.includes("serve") &&
  args
    .slice(0, args.indexOf("serve"))
    .every((arg, index) => isFlag(arg) || (isFlag(args[index - 1]) && !args[index - 1]?.includes("=")))
const bundle = join(__dirname, "cli", isPlain ? "Node.cjs" : isServe ? "Serve.cjs" : "Main.cjs")
const { main }: { readonly main: () => void } = Module.createRequire(bundle)(bundle)
main()
// Node writes that cache only on exit, and Maelstrom stops its nodes with SIGKILL.
Module.flushCompileCache?.()
