/**
 * A log of limited size. If the log is too long, its middle is replaced by a line that says how much was cut.
 */
import * as Words from "../../node/text/Words.ts"

/**
 * The share of the size limit that is reserved for the log's tail. The tail stays in memory until the log is closed.
 */
const tailShare = 0.1

const lineFeed = 0x0a

/** Passes on at most `maxBytes` of a log to `write`, and the line about the cut. */
export class CappedLog {
  readonly #write: (bytes: Uint8Array) => void
  readonly #headBytes: number
  readonly #tailBytes: number
  #size = 0
  #tail: Array<Uint8Array> = []
  #heldBytes = 0

  constructor(maxBytes: number, write: (bytes: Uint8Array) => void) {
    this.#write = write
    this.#tailBytes = Math.floor(maxBytes * tailShare)
    this.#headBytes = Math.floor(maxBytes) - this.#tailBytes
  }

  add(bytes: Uint8Array): void {
    const room = Math.max(0, this.#headBytes - this.#size)
    this.#size += bytes.length
    if (room > 0) this.#write(bytes.subarray(0, room))
    if (room >= bytes.length) return
    this.#tail.push(bytes.subarray(room))
    this.#heldBytes += bytes.length - room
    if (this.#heldBytes > 2 * this.#tailBytes) this.#trim()
  }

  /** Writes the buffered tail of the log. */
  close(): void {
    const tail = this.#trim()
    if (this.#size <= this.#headBytes + tail.length) return this.#write(tail)
    const lines = tail.subarray(tail.subarray(0, -1).indexOf(lineFeed) + 1)
    const cutBytes = this.#size - this.#headBytes - lines.length
    this.#write(Buffer.from(`\n[maelstrom-gossip: ${Words.size(cutBytes)} of this log are cut here]\n`))
    this.#write(lines)
  }

  #trim(): Uint8Array {
    const joined = Buffer.concat(this.#tail)
    const tail = joined.subarray(Math.max(0, joined.length - this.#tailBytes))
    this.#tail = [tail]
    this.#heldBytes = tail.length
    return tail
  }
}
