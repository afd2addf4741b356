/**
 * Labels the operations of a run's first failure in a diagram, with the numbers that the failure's text uses.
 */
import type { Recording } from "../recording/Recording.ts"
import { label, widthOf } from "./Svg.ts"

interface Point {
  readonly x: number
  readonly y: number
}

const lineHeight = 14

/** Draws a label above each operation that has a position. Labels that would overlap are merged. */
export const labels = (
  { suspects }: Recording,
  positionOf: (operation: number) => Point | undefined,
  width: number
): ReadonlyArray<SVGElement> => {
  const placed = suspects.flatMap(({ label: text, operation }) => {
    const position = positionOf(operation)
    return text === "" || position === undefined ? [] : [{ x: position.x, y: position.y, text }]
  })
  const merged: typeof placed = []
  for (const one of placed.toSorted((a, b) => a.x - b.x)) {
    const near = merged.find(({ text, x, y }) => Math.abs(y - one.y) < lineHeight && one.x < x + widthOf(text) + 8)
    if (near === undefined) merged.push(one)
    else near.text += ` ${one.text}`
  }
  return merged.map(({ text, x, y }) => label(text, Math.min(x - 8, width - widthOf(text) - 4), y - 9, "suspect-label"))
}
