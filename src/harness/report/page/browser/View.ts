/**
 * The program in the page that shows the run: unpacks the data in the page and hands them to the viewer.
 */
import type { Columns } from "../../recording/Recording.ts"
import { mount } from "../../viewer/Viewer.ts"

/** The value in an element that holds it as compressed JSON, written in base 64. */
const unzip = async (text: string) => {
  const bytes = Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0))
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))
  return new Response(stream).json()
}

const dataOf = (id: string): string => document.getElementById(id)?.textContent ?? ""

/** The texts of messages, some at a time: the place of the first, and the compressed list. */
const parts: ReadonlyArray<readonly [first: number, texts: string]> = JSON.parse(dataOf("texts"))

/** The text of a message, or where to find it. */
const textIn =
  ({ messages }: Columns) =>
  async (message: number): Promise<string> => {
    const [first, texts] = parts.findLast(([start]) => start <= message) ?? [0, ""]
    const some: ReadonlyArray<string> = texts === "" ? [] : await unzip(texts)
    const line = messages.id.slice(0, message + 1).reduce((sum, more) => sum + more, 1)
    return some[message - first] ?? `The text is in line ${line} of messages.jsonl, or of messages.jsonl.gz.`
  }

const show = async (place: HTMLElement): Promise<void> => {
  const columns: Columns = await unzip(dataOf("recording"))
  mount(place, textIn(columns)).draw(columns)
}

const place = document.getElementById("viewer")
if (place !== null) {
  show(place).catch((error: unknown) => {
    place.textContent = `This browser cannot show the pictures of the run: ${String(error)}`
  })
}
