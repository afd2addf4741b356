/**
 * Elements for pictures. Whatever comes from a run becomes text, never markup.
 */
type Attributes = Readonly<Record<string, string | number>>

const fill = <E extends Element>(element: E, attributes: Attributes, children: ReadonlyArray<Node | string>): E => {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value))
  element.append(...children)
  return element
}

/** An element of a picture. */
export const svg = <Name extends keyof SVGElementTagNameMap>(
  name: Name,
  attributes: Attributes = {},
  ...children: ReadonlyArray<Node | string>
): SVGElementTagNameMap[Name] =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children)

/** An element of the page. */
export const html = <Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  attributes: Attributes = {},
  ...children: ReadonlyArray<Node | string>
): HTMLElementTagNameMap[Name] => fill(document.createElement(name), attributes, children)

/** A text in a picture. */
export const label = (text: string, x: number, y: number, of = ""): SVGTextElement =>
  svg("text", { x, y, class: of }, text)

const measure = document.createElement("canvas").getContext("2d")

/** How wide a text is in a picture, in pixels; `size` is that of its letters. */
export const widthOf = (text: string, size = 12): number => {
  if (measure === null) return 0
  measure.font = `${size}px system-ui, sans-serif`
  return measure.measureText(text).width
}

/** A coordinate with the precision that can be seen. */
const round = (value: number): number => Math.round(10 * value) / 10

/** A line from one place to another. */
export type Line = readonly [x1: number, y1: number, x2: number, y2: number]

/** A line as a part of a path. */
export const segment = ([x1, y1, x2, y2]: Line): string => `M${round(x1)} ${round(y1)}L${round(x2)} ${round(y2)}`

/** Lines of one kind as one element, however many there are. */
export const lines = (of: string, all: ReadonlyArray<Line>): SVGPathElement =>
  svg("path", { class: of, d: all.map(segment).join("") })

/** A round dot as a part of a path: a line without length. */
export const dot = (x: number, y: number): string => `M${round(x)} ${round(y)}h0`
