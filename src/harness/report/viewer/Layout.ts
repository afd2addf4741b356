/**
 * The elements of the viewer: a section for each picture, with its words and its controls.
 */
import { html } from "./Svg.ts"

/** How fast time can go, as multiples of the usual speed. */
const speeds = [0.25, 0.5, 1, 2, 4]

const button = (text: string, hint: string): HTMLButtonElement => html("button", { type: "button", title: hint }, text)

/** A picture in which keys choose. To whom cannot see it, it is a slider that says what is chosen. */
const slider = (id: string, name: string): HTMLDivElement =>
  html("div", { id, class: "picture", tabindex: 0, role: "slider", "aria-label": name, "aria-valuemin": 0 })

/** Makes the elements. Where there are tools, the cluster comes first, and the tools are below it. */
export const layout = (tools?: HTMLElement) => {
  const run = {
    caption: html("p"),
    picture: slider("run", "Chosen in the run"),
    /** The request that is chosen. A value has a picture of its own. */
    request: html("p", { class: "words" }),
    /** What it asked for, and what was answered. */
    content: html("pre")
  }
  const way = {
    title: html("h2"),
    previous: button("←", "Previous (left arrow key)"),
    next: button("→", "Next (right arrow key)"),
    words: html("div", { class: "words", "aria-live": "polite" }),
    terms: html("p"),
    picture: slider("way", "Chosen message"),
    legend: html("p"),
    message: html("div", { class: "message", "aria-live": "polite" })
  }
  const cluster = {
    caption: html("p"),
    time: html("strong"),
    faults: html("span", { class: "struck" }),
    picture: html("div", { id: "cluster", class: "picture", role: "img" }),
    play: html("button", { type: "button", class: "play", title: "Space key" }, "Play"),
    next: button("Next event", "The next moment in which something happens"),
    scrubber: html("input", { type: "range", min: 0, step: "any", "aria-label": "Moment" }),
    speed: html(
      "select",
      { class: "play", "aria-label": "Speed" },
      ...speeds.map((factor) =>
        html("option", { value: factor, ...(factor === 1 ? { selected: "" } : {}) }, `${factor}×`)
      )
    )
  }
  const wayHeading = html("div", { class: "heading" }, way.title, way.previous, way.next)
  const controls = html("div", { class: "controls" }, cluster.play, cluster.next, cluster.scrubber, cluster.speed)
  const now = html("div", { class: "now" }, cluster.time, " ", cluster.faults)
  const waySection = html("section", {}, wayHeading, way.words, way.terms, way.picture, way.message, way.legend)
  const keys = html(
    "p",
    { class: "keys" },
    "Keys: ← → choose a dot, space plays, ⇧ ← → takes all messages of a time, Esc goes back. ↑ ↓ read messages while the picture of a way has the focus."
  )
  const story = [
    html("section", {}, html("h2", {}, "The run"), run.caption, run.picture, run.request, run.content),
    waySection
  ]
  const title = html("h2", {}, "The cluster at one moment")
  const clusterSection = html("section", {}, title, cluster.caption, now, cluster.picture, controls, tools ?? "", keys)
  const sections = tools === undefined ? [...story, clusterSection] : [clusterSection, ...story]
  return { run, way: { ...way, section: waySection }, cluster, sections }
}
