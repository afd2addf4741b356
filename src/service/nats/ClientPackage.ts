/**
 * Loads the package of the official NATS client, which is an optional peer dependency. Other modules import only its
 * types: with a static import anywhere, a program that does not use NATS would not bundle without the package.
 */
import type * as Nats from "@nats-io/transport-node"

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

/** Kept, so that a reconnect does not depend on the files in `node_modules`. */
let loaded: ClientPackage | undefined

/** Returns the package. If the package is missing, it fails with the error of the module loader. */
export const load = async (): Promise<ClientPackage> => {
  if (loaded !== undefined) return loaded
  // The `try` tells bundlers that the package may be missing. If the package is installed, they still include it.
  try {
    const namespace: ClientPackage & { readonly default?: ClientPackage } = await import("@nats-io/transport-node")
    // The package is CommonJS. With `--splitting`, esbuild offers its exports only under `default`.
    loaded = namespace.default ?? namespace
    return loaded
  } catch (error) {
    return Promise.reject(error)
  }
}
