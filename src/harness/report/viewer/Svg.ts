/**
 * Helpers that create SVG and HTML elements. Data from a run always becomes text nodes, never markup.
 */
import { printable } from "../../../node/text/Untrusted.ts"

type Attributes = Readonly<Record<string, string | number>>

const fill = <E extends Element>(element: E, attributes: Attributes, children: ReadonlyArray<Node | string>): E => {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value))
  element.append(...children.map((child) => (typeof child === "string" ? printable(child) : child)))
  return element
}

/** Creates an SVG element. */
export const svg = <Name extends keyof SVGElementTagNameMap>(
  name: Name,
  attributes: Attributes = {},
  ...children: ReadonlyArray<Node | string>
): SVGElementTagNameMap[Name] =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children)

/** Creates an HTML element. */
export const html = <Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  attributes: Attributes = {},
  ...children: ReadonlyArray<Node | string>
): HTMLElementTagNameMap[Name] => fill(document.createElement(name), attributes, children)

/** Creates an SVG text label. */
export const label = (text: string, x: number, y: number, className = ""): SVGTextElement =>
  svg("text", { x, y, class: className }, text)

const measure = document.createElement("canvas").getContext("2d")

/** The rendered width of a text at font size `size`, in pixels. */
export const widthOf = (text: string, size = 12): number => {
  if (measure === null) return 0
  measure.font = `${size}px system-ui, sans-serif`
  return measure.measureText(text).width
}

/** Rounds a coordinate to a tenth of a pixel. */
const round = (value: number): number => Math.round(10 * value) / 10

/** A line between two points. */
export type Line = readonly [x1: number, y1: number, x2: number, y2: number]

/** A line as path data. */
export const segment = ([x1, y1, x2, y2]: Line): string => `M${round(x1)} ${round(y1)}L${round(x2)} ${round(y2)}`

/** Draws any number of lines of one class as a single path element. */
export const lines = (className: string, all: ReadonlyArray<Line>): SVGPathElement =>
  svg("path", { class: className, d: all.map(segment).join("") })

/** A dot as path data: a zero-length line, which a round line cap makes visible. */
export const dot = (x: number, y: number): string => `M${round(x)} ${round(y)}h0`
