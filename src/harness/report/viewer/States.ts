/**
 * The table of the nodes' states, in the words of their components' `describe`. A row has a mark at each change of the
 * node's line, and the line that holds at the displayed time. Times in µs.
 */
import type { Description, Recording } from "../recording/Recording.ts"
import { seconds } from "../recording/Time.ts"
import { html, lines, svg } from "./Svg.ts"
import { lengthOf } from "./ViewState.ts"

/** The content of the table's section, with its update function. */
export interface StateTable {
  readonly elements: ReadonlyArray<HTMLElement>
  readonly show: (moment: number) => void
}

/** The width of a row of marks, in its own coordinates. It is stretched to fit its column. */
const stripWidth = 1000

const caption = "Each row has a node's state at the chosen time, from its describe function. A mark is a change."

/** Draws the table, unless no node has a line. `seek` is called with a time that the user has chosen. */
export const draw = (recording: Recording, seek: (moment: number) => void): StateTable | undefined => {
  const { descriptions = [], names, nodeCount } = recording
  if (descriptions.length === 0) return undefined
  const end = lengthOf(recording)
  const byNode = Array.from({ length: nodeCount }, (): Array<Description> => [])
  for (const one of descriptions) byNode[one.node]?.push(one)
  const rows = byNode.map((changes, node) => {
    const positions = new Set(changes.map(({ at }) => Math.round((stripWidth * at) / end)))
    const marks = lines(
      "changes",
      [...positions].map((x) => [x, 0, x, 1])
    )
    const strip = svg("svg", { viewBox: `0 0 ${stripWidth} 1`, preserveAspectRatio: "none" }, marks)
    const text = html("td", { class: "line" })
    const since = html("td", { class: "since" })
    const row = html("tr", {}, html("th", {}, names[node] ?? ""), html("td", { class: "strip" }, strip), text, since)
    return { changes, row, since, text }
  })

  let now = 0
  const button = (text: string, findChange: () => Description | undefined): HTMLElement => {
    const element = html("button", { type: "button" }, text)
    element.addEventListener("click", () => seek(findChange()?.at ?? now))
    return element
  }
  const slider = html("input", { type: "range", min: 0, max: end, step: "any", "aria-label": "Time of the states" })
  slider.addEventListener("input", () => seek(Math.round(Number(slider.value))))
  const time = html("strong")
  const controls = html(
    "div",
    { class: "controls" },
    button("Previous change", () => descriptions.findLast(({ at }) => at < now)),
    button("Next change", () => descriptions.find(({ at }) => at > now)),
    slider,
    time
  )
  const table = html("div", { class: "state-rows" }, html("table", {}, ...rows.map(({ row }) => row)))
  return {
    elements: [html("h2", {}, "The states of the nodes"), html("p", {}, caption), controls, table],
    show: (moment) => {
      now = moment
      slider.value = String(moment)
      time.textContent = seconds(moment, 1000)
      slider.setAttribute("aria-valuetext", time.textContent)
      table.style.setProperty("--moment", `${(100 * moment) / end}%`)
      for (const { changes, row, since, text } of rows) {
        const latest = changes.findLast(({ at }) => at <= moment)
        text.textContent = latest?.text ?? ""
        since.textContent = latest === undefined ? "" : `since ${seconds(latest.at, 1000)}`
        row.classList.toggle("changed", latest?.at === moment)
      }
    }
  }
}
