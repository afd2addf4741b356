/**
 * Node's `process`, for code that also runs in a browser. A browser has neither `process` nor Node's types, so the
 * parts that such code uses are declared here.
 */

interface Modules {
  readonly "node:async_hooks": {
    readonly createHook: (callbacks: { readonly init: (id: number, type: string, triggerId: number) => void }) => {
      readonly enable: () => void
      readonly disable: () => void
    }
  }
  readonly "node:console": { readonly Console: new (output: unknown) => object }
  readonly "node:fs": {
    readonly openSync: (path: string, flags: "r") => number
    readonly readSync: (fd: number, buffer: Uint32Array) => number
    readonly closeSync: (fd: number) => void
  }
  readonly "node:os": { readonly totalmem: () => number }
  readonly "node:v8": { readonly getHeapStatistics: () => { readonly heap_size_limit: number } }
  readonly "node:worker_threads": {
    readonly resourceLimits: {
      readonly maxOldGenerationSizeMb?: number | undefined
      readonly maxYoungGenerationSizeMb?: number | undefined
    }
  }
}

/** The process of Node.js. */
export interface Host {
  readonly env: Readonly<Record<string, string | undefined>>
  readonly execArgv: ReadonlyArray<string>
  readonly stdout: unknown
  readonly stderr: unknown
  readonly constrainedMemory: () => number | undefined
  readonly getBuiltinModule: <Name extends keyof Modules>(name: Name) => Modules[Name]
}

const isNode = (host: Partial<Host> | undefined): host is Host => host?.getBuiltinModule !== undefined

/** The process of this thread. Undefined in a browser. */
export const findHost = (): Host | undefined => {
  const host: Partial<Host> | undefined = Reflect.get(globalThis, "process")
  return isNode(host) ? host : undefined
}
