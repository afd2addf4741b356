#!/usr/bin/env node
/**
 * The executable. It loads only what its start needs.
 *
 * A cluster starts many nodes, most of them without arguments, and such a node needs half of the code. So the build
 * makes one bundle of `cli/Node.ts` and one of `cli/Main.ts`. They are CommonJS, because Node 20 takes longer to load
 * ES modules.
 */
import * as Module from "node:module"
import { join } from "node:path"
import * as Bytecode from "./cli/Bytecode.ts"

// From version 22.1 on, Node can keep compiled code for the next start. That helps where the build has left no bytecode.
Module.enableCompileCache?.()
// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { argv, env } = process
// A node that keeps what it learns needs more code than others.
const isPlain = argv.length === 2 && env["MAELSTROM_GOSSIP_DATA"] === undefined
const bundle = join(__dirname, "cli", isPlain ? "Node.cjs" : "Main.cjs")
Bytecode.load(bundle, Module.createRequire(bundle)).main()
// By itself, Node writes that code to disk when the process ends. But Maelstrom ends its nodes by SIGKILL.
Module.flushCompileCache?.()
