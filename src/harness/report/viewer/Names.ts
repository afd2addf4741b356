/**
 * The names of nodes in pictures. They are of any length; what does not fit is left out, and shown to whoever points at the name.
 */
import type { Recording } from "../recording/Recording.ts"
import { label, svg, widthOf } from "./Svg.ts"

/** How wide the longest of the names is. */
export const widest = (names: ReadonlyArray<string>): number =>
  widthOf(names.reduce((one, other) => (other.length > one.length ? other : one), ""))

/** How much room the names have left of a picture of this width. */
export const column = ({ names, nodeCount }: Recording, width: number): number =>
  Math.max(44, Math.min(widest(names.slice(0, nodeCount)), width / 4) + 14)

const shortened = (name: string, room: number): string => {
  const letters = [...name]
  while (letters.length > 1 && widthOf(`${letters.join("")}…`) > room) letters.pop()
  return `${letters.join("")}…`
}

/** A name, as much of it as there is room for. */
export const named = (name: string, room: number, x: number, y: number, of: string): SVGTextElement => {
  if (widthOf(name) <= room) return label(name, x, y, of)
  const text = label(shortened(name, room), x, y, of)
  text.append(svg("title", {}, name))
  return text
}
