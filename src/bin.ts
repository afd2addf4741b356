#!/usr/bin/env node
/**
 * The entry point of the executable. It loads only the bundle that its arguments need.
 *
 * A cluster starts many nodes, most of them without arguments, and such a node needs only a part of the code. So the
 * build makes one bundle of `cli/node/Node.ts` and one of `cli/Main.ts`. They are CommonJS, because Node 20 takes
 * longer to load ES modules.
 */
import * as Module from "node:module"
import { join } from "node:path"

// From version 22.1 on, Node can cache compiled code for the next start.
Module.enableCompileCache?.()
// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { argv, env } = process
// Only the full bundle has the journal.
const isPlain = argv.length === 2 && env["MAELSTROM_GOSSIP_DATA"] === undefined
const bundle = join(__dirname, "cli", isPlain ? "Node.cjs" : "Main.cjs")
const { main }: { readonly main: () => void } = Module.createRequire(bundle)(bundle)
main()
// Node writes that cache only on exit, and Maelstrom stops its nodes with SIGKILL.
Module.flushCompileCache?.()
