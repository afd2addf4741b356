/**
 * Notices the calls of functions that Go has in WebAssembly only as stubs that fail. The program would be blamed for
 * what it does after such a failure. A stub asks nothing of JavaScript, so its code is replaced by a trap before it is
 * compiled.
 */

/** The stubs, by their names in the module, with their names in Go. The linker replaces most punctuation. */
const stubs = new Map([
  ["os.StartProcess", "os.StartProcess"],
  ["os_exec.__Cmd_.Start", "os/exec"],
  ["os.Pipe", "os.Pipe"],
  ["net.Dial", "net.Dial"],
  ["net.DialTimeout", "net.DialTimeout"]
])

const [customSection, codeSection, functionNames] = [0, 10, 1]
const [headerBytes, unreachable] = [8, 0x00]

/** Reads WebAssembly's binary format. What it returns shares the module's memory. */
class Reader {
  readonly #bytes: Buffer
  offset = 0

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  /** An unsigned integer in LEB128. */
  integer(): number {
    for (let [value, weight] = [0, 1]; ; weight *= 128) {
      const byte = this.#bytes.readUInt8(this.offset++)
      value += (byte & 0x7f) * weight
      if (byte < 0x80) return value
    }
  }

  /** Bytes that follow their length. */
  block(): Buffer {
    const length = this.integer()
    return this.#bytes.subarray(this.offset, (this.offset += length))
  }

  /** Elements that follow their count. */
  vector<A>(read: (reader: Reader) => A): ReadonlyArray<A> {
    return Array.from({ length: this.integer() }, () => read(this))
  }

  /** The remaining sections or subsections with this id. */
  sections(id: number): ReadonlyArray<Reader> {
    const found: Array<Reader> = []
    while (this.offset < this.#bytes.length) {
      const [own, block] = [this.integer(), this.block()]
      if (own === id) found.push(new Reader(block))
    }
    return found
  }
}

/** Changes a module so that each stub traps. A module that was stripped of its names stays as it is. */
export const insertTraps = (module: Buffer): void => {
  const sections = (id: number) => new Reader(module.subarray(headerBytes)).sections(id)
  const nameSection = sections(customSection).find((section) => section.block().toString() === "name")
  // Go names all functions but the imported ones, in the order of their code.
  const names = nameSection
    ?.sections(functionNames)[0]
    ?.vector((reader) => (reader.integer(), reader.block().toString()))
  const bodies = sections(codeSection)[0]?.vector((reader) => reader.block())
  if (names === undefined || bodies?.length !== names.length) return
  // A first byte of 0 declares no locals. The last byte ends the function.
  for (const [index, name] of names.entries()) if (stubs.has(name)) bodies[index]?.subarray(0, -1).fill(unreachable)
}

/** The stub whose trap has thrown this; undefined if none has. */
export const findTrapped = (thrown: unknown): string | undefined =>
  thrown instanceof Error ? stubs.get(/^ +at (\S+)/m.exec(thrown.stack ?? "")?.[1] ?? "") : undefined
