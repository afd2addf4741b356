/**
 * Makes the compilation of WebAssembly synchronous. V8 would compile on background threads that Node does not report,
 * so the shim could not wait for them before it ends a step.
 */

/** Node's types lack WebAssembly. */
declare const WebAssembly:
  | {
      readonly Module: new (bytes: unknown) => object
      readonly Instance: new (module: object, imports: unknown) => object
    }
  | undefined

/** Replaces the asynchronous functions of `WebAssembly`. */
export const install = (): void => {
  if (typeof WebAssembly === "undefined") return
  const { Instance, Module } = WebAssembly
  const compile = async (bytes: unknown) => new Module(bytes)
  const instantiate = async (source: unknown, imports: unknown) => {
    const module = source instanceof Module ? source : new Module(source)
    const instance = new Instance(module, imports)
    return module === source ? instance : { module, instance }
  }
  type Source = Response | Promise<Response>
  const download = async (source: Source) => (await source).arrayBuffer()
  Object.assign(WebAssembly, {
    compile,
    instantiate,
    compileStreaming: async (source: Source) => compile(await download(source)),
    instantiateStreaming: async (source: Source, imports: unknown) => instantiate(await download(source), imports)
  })
}
