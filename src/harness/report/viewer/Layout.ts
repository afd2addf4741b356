/**
 * The viewer's DOM: a section for each diagram, with its captions and controls.
 */
import { html } from "./Svg.ts"

/** The playback speeds. */
const speeds = [0.25, 0.5, 1, 2, 4]

const button = (text: string, hint: string): HTMLButtonElement => html("button", { type: "button", title: hint }, text)

/** A diagram in which the arrow keys select. Screen readers get it as a slider that announces the selection. */
const slider = (id: string, name: string): HTMLDivElement =>
  html("div", { id, class: "diagram", tabindex: 0, role: "slider", "aria-label": name, "aria-valuemin": 0 })

/** Names the fault whose bar was clicked. A touch screen shows no tooltip. */
const faultLine = (): HTMLElement => html("div", { class: "clicked-fault", role: "status" })

/** Creates the elements. With `tools`, the cluster diagram comes first, between their controls and their status. */
export const layout = (tools?: Readonly<Record<"element" | "status", HTMLElement>>) => {
  const timeline = {
    caption: html("p"),
    diagram: slider("timeline", "Selection in the run"),
    fault: faultLine()
  }
  const trace = {
    title: html("h2"),
    previous: button("←", "Previous (left arrow key)"),
    next: button("→", "Next (right arrow key)"),
    /** The fields of the selected operation's request and reply. */
    request: html("pre", { id: "request" }),
    words: html("div", { class: "words", "aria-live": "polite" }),
    terms: html("p"),
    diagram: slider("trace", "Selected message"),
    fault: faultLine(),
    legend: html("p"),
    message: html("div", { class: "message", "aria-live": "polite" })
  }
  const cluster = {
    caption: html("p"),
    time: html("strong"),
    coverage: html("span", { class: "coverage" }),
    faults: html("div", { class: "active-faults" }),
    diagram: html("div", { id: "cluster", class: "diagram", role: "img" }),
    play: html("button", { type: "button", class: "with-motion", title: "Space key" }, "Play"),
    next: button("Next event", "Jump to the next event"),
    scrubber: html("input", { type: "range", min: 0, step: "any", "aria-label": "Moment" }),
    speed: html(
      "select",
      { class: "with-motion", "aria-label": "Speed" },
      ...speeds.map((factor) =>
        html("option", { value: factor, ...(factor === 1 ? { selected: "" } : {}) }, `${factor}×`)
      )
    )
  }
  const traceHeading = html("div", { class: "heading" }, trace.title, trace.previous, trace.next)
  const controls = html("div", { class: "controls" }, cluster.play, cluster.next, cluster.scrubber, cluster.speed)
  const now = html("div", { class: "now" }, cluster.time, " ", cluster.coverage)
  const traceSection = html(
    "section",
    {},
    traceHeading,
    trace.request,
    trace.words,
    trace.terms,
    trace.diagram,
    trace.fault,
    trace.message,
    trace.legend
  )
  const keys = html(
    "p",
    { class: "keys" },
    "Keys: ← → select a dot, space ",
    html("span", { class: "with-motion" }, "plays"),
    html("span", { class: "without-motion" }, "goes to the next event"),
    ", ⇧ ← → selects a time range, Esc goes back. ↑ ↓ step through messages while the trace has the focus."
  )
  const states = html("section", { id: "states", hidden: "" })
  const details = [
    html("section", {}, html("h2", {}, "The run"), timeline.caption, timeline.diagram, timeline.fault),
    states,
    traceSection
  ]
  const title = html("h2", {}, "The cluster at one moment")
  // With tools, the buttons go above the diagram, so that they stay in view however large the diagram is. Texts whose
  // length changes go below both, so that nothing moves away from the pointer.
  const clusterParts =
    tools === undefined
      ? [cluster.caption, now, cluster.diagram, controls, cluster.faults]
      : [controls, tools.element, now, cluster.diagram, cluster.faults, tools.status, cluster.caption]
  const clusterSection = html("section", {}, title, ...clusterParts, keys)
  const sections = tools === undefined ? [...details, clusterSection] : [clusterSection, ...details]
  return { timeline, trace: { ...trace, section: traceSection }, cluster, states, sections }
}
