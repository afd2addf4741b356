/**
 * Loads the package of the official NATS client, which is an optional peer dependency. Other modules import only its
 * types: with a static import anywhere, a program that does not use NATS would not bundle without the package.
 */
import type * as Nats from "@nats-io/transport-node"
import * as Predicate from "effect/Predicate"

/** The exports that this project uses. */
export type ClientPackage = Pick<
  typeof Nats,
  | "connect"
  | "jwtAuthenticator"
  | "nkeyAuthenticator"
  | "nkeys"
  | "tokenAuthenticator"
  | "usernamePasswordAuthenticator"
>

const isClient = (exports: unknown): exports is ClientPackage =>
  Predicate.hasProperty(exports, "connect") && Predicate.isFunction(exports.connect)

/** The client among a module's exports. With `--splitting`, esbuild offers this CommonJS package only as `default`. */
const findClient = (exports: unknown): ClientPackage | undefined => {
  if (isClient(exports)) return exports
  return Predicate.hasProperty(exports, "default") && isClient(exports.default) ? exports.default : undefined
}

/**
 * The fallback for a CommonJS bundle that leaves the package external. There, `import()` fails under jest, and ignores
 * `NODE_PATH`.
 */
const requireClient = (): ClientPackage | undefined => {
  try {
    return findClient(require("@nats-io/transport-node"))
  } catch {
    return undefined
  }
}

const importClient = async (): Promise<ClientPackage | undefined> => {
  // Each `try` tells bundlers that the package may be missing. If the package is installed, they still include it.
  try {
    return findClient(await import("@nats-io/transport-node"))
  } catch (error) {
    return requireClient() ?? Promise.reject(error)
  }
}

/** Kept, so that a reconnect does not depend on the files in `node_modules`. */
let loaded: ClientPackage | undefined

/** Returns the package. If `require` cannot load it either, it fails with the error of `import()`. */
export const load = async (): Promise<ClientPackage> => {
  loaded ??= await importClient()
  if (loaded !== undefined) return loaded
  // Vite 6 replaces a missing package with an empty object. Callers recognize a missing package by this code.
  throw Object.assign(new Error("@nats-io/transport-node has no export connect"), { code: "MODULE_NOT_FOUND" })
}
