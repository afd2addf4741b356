/**
 * Detects calls of Go functions that are only failing stubs in WebAssembly, such as `net.Dial`. Such a call must be
 * reported as unsupported, or the resulting failure would look like a bug in the program. A stub never calls into
 * JavaScript, so the shim cannot intercept it. Instead, the stub's code is replaced by a trap before compilation.
 */

/**
 * Maps each stub's symbol in the WebAssembly module to its name in Go. In symbols, the linker replaces most punctuation
 * with underscores.
 */
const stubs = new Map([
  ["os.StartProcess", "os.StartProcess"],
  ["os_exec.__Cmd_.Start", "os/exec"],
  ["os.Pipe", "os.Pipe"],
  ["net.Dial", "net.Dial"],
  ["net.DialTimeout", "net.DialTimeout"]
])

const customSection = 0
const codeSection = 10
const functionNames = 1
const headerBytes = 8
const unreachable = 0x00

/** Reads WebAssembly's binary format. The buffers that it returns are views, so writing to them patches the module. */
class Reader {
  readonly #bytes: Buffer
  offset = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** An unsigned integer in LEB128. */
  integer(): number {
    let value = 0
    for (let weight = 1; ; weight *= 128) {
      const byte = this.#bytes.readUInt8(this.offset++)
      value += (byte & 0x7f) * weight
      if (byte < 0x80) return value
    }
  }

  /** A length-prefixed byte string. */
  block(): Buffer {
    const length = this.integer()
    return this.#bytes.subarray(this.offset, (this.offset += length))
  }

  /** A count-prefixed list of elements. */
  vector<A>(read: (reader: Reader) => A): ReadonlyArray<A> {
    return Array.from({ length: this.integer() }, () => read(this))
  }

  /** The remaining sections or subsections with this id. */
  sections(id: number): ReadonlyArray<Reader> {
    const found: Array<Reader> = []
    while (this.offset < this.#bytes.length) {
      const own = this.integer()
      const block = this.block()
      if (own === id) found.push(new Reader(block))
    }
    return found
  }
}

/** Changes a module so that each stub traps. A module that was stripped of its names stays as it is. */
export const insertTraps = (module: Buffer): void => {
  const sections = (id: number) => new Reader(module.subarray(headerBytes)).sections(id)
  const nameSection = sections(customSection).find((section) => section.block().toString() === "name")
  // Go's name section lists all functions except imports, in the order of the code section. So the indexes match.
  const names = nameSection
    ?.sections(functionNames)[0]
    ?.vector((reader) => (reader.integer(), reader.block().toString()))
  const bodies = sections(codeSection)[0]?.vector((reader) => reader.block())
  if (names === undefined || bodies?.length !== names.length) return
  // Fill the body with 0x00, the opcode `unreachable`. As the first byte, it means "no locals". Keep the last byte, the
  // opcode `end`.
  for (const [index, name] of names.entries()) if (stubs.has(name)) bodies[index]?.subarray(0, -1).fill(unreachable)
}

/** The Go name of the stub whose trap caused this exception; undefined if the exception has another cause. */
export const findTrapped = (thrown: unknown): string | undefined =>
  thrown instanceof Error ? stubs.get(/^ +at (\S+)/m.exec(thrown.stack ?? "")?.[1] ?? "") : undefined
