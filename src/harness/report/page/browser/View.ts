/**
 * The browser script that decompresses a page's recording and mounts the viewer.
 */
import type { Columns } from "../../recording/Recording.ts"
import { mount } from "../../viewer/Viewer.ts"
import * as Zoom from "./Zoom.ts"

/** Decodes gzipped JSON from base64. */
const unzip = async (text: string) => {
  const bytes = Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0))
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))
  return new Response(stream).json()
}

const dataOf = (id: string): string => document.getElementById(id)?.textContent ?? ""

/** The message texts in chunks: the index of the first text, and the compressed list. */
const chunks: ReadonlyArray<readonly [first: number, texts: string]> = JSON.parse(dataOf("texts"))

/** Looks up the text of a message. If the page omits it, returns its line in the message log instead. */
const textLookup =
  ({ messages }: Columns) =>
  async (message: number): Promise<string> => {
    const [first, texts] = chunks.findLast(([start]) => start <= message) ?? [0, ""]
    const chunk: ReadonlyArray<string> = texts === "" ? [] : await unzip(texts)
    const line = messages.id.slice(0, message + 1).reduce((sum, delta) => sum + delta, 1)
    return chunk[message - first] ?? `The text is in line ${line} of messages.jsonl, or of messages.jsonl.gz.`
  }

const show = async (container: HTMLElement): Promise<void> => {
  const columns: Columns = await unzip(dataOf("recording"))
  const viewer = mount(container, { textOf: textLookup(columns), onSelect: ({ range }) => Zoom.publish("run", range) })
  viewer.draw(columns)
  Zoom.subscribe("run", viewer.selectRange)
}

const container = document.getElementById("viewer")
if (container !== null) {
  show(container).catch((error: unknown) => {
    container.textContent = `This browser cannot show the diagrams of the run: ${String(error)}`
  })
}
