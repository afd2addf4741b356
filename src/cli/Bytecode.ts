/**
 * Bundles of the executable that the build has compiled already.
 *
 * V8 compiles each function when it is first called. The nodes of a cluster all start together, and all get their first list
 * together. On one machine that makes the first meetings late. So the build compiles every function, and a start only reads that.
 *
 * This runs before Effect is loaded.
 */
import { readFileSync } from "node:fs"
import { dirname } from "node:path"
import { Script } from "node:vm"

/** What a bundle exports. */
export interface Bundle {
  readonly main: () => void
}

// oxlint-disable-next-line no-restricted-globals -- Effect is not loaded yet
const { arch, platform, version } = process

/** Where the bytecode of a bundle is. It is good only for the Node that has made it. */
export const fileOf = (bundle: string): string => `${bundle}.${version}-${platform}-${arch}.bytecode`

/** A bundle as the function that CommonJS makes of it. V8 compiles it anew if `cachedData` was made with other flags. */
export const script = (filename: string, source: Buffer, cachedData?: Buffer): Script =>
  new Script(`(function (module, require, __filename, __dirname) {${source.toString()}\n})`, { filename, cachedData })

/** What the file has: the source, then its bytecode. V8 would take the bytecode for that of any source of the same length. */
export const pack = (source: Buffer, compiled: Script): Buffer => Buffer.concat([source, compiled.createCachedData()])

const unpack = (bundle: string): Script | undefined => {
  try {
    const [packed, source] = [readFileSync(fileOf(bundle)), readFileSync(bundle)]
    const fits = source.equals(packed.subarray(0, source.length))
    return fits ? script(bundle, source, packed.subarray(source.length)) : undefined
  } catch {
    // Without bytecode the start only takes longer.
    return undefined
  }
}

/** Runs a bundle: from its bytecode if there is any, else as `require` does. `require` is the bundle's own. */
export const load = (bundle: string, require: NodeJS.Require): Bundle => {
  const compiled = unpack(bundle)
  if (compiled === undefined) return require(bundle)
  const module: Pick<NodeJS.Module, "exports"> = { exports: {} }
  compiled.runInThisContext()(module, require, bundle, dirname(bundle))
  return module.exports
}
