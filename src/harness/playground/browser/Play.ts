/**
 * The playground's main script. The URL determines what is shown. An action asks for another run, and changes the URL
 * and the page only once that run has been simulated. So a refused action changes nothing, and the Back button undoes
 * any other action.
 */
import { html } from "../../report/viewer/Svg.ts"
import { mount } from "../../report/viewer/Viewer.ts"
import { commandOf, type Play, read, readSelection, write } from "../Address.ts"
import type { RunData } from "../Engine.ts"
import { canHeal, faultyNode, insert, timeOf } from "../ScriptLines.ts"
import * as Actions from "./Actions.ts"
import { element } from "./Elements.ts"
import * as Form from "./Form.ts"
import * as SceneLinks from "./SceneLinks.ts"
import type { Reply } from "./Worker.ts"

/** A run that is being simulated. */
interface Pending {
  readonly play: Play
  /** Whether the run comes from the URL, rather than from an action or the form. */
  readonly isFromUrl: boolean
  /** If only its script differs from the displayed run: the script time at which playback resumes. */
  readonly resumeAtMs?: number
  /** The index of the value to select. Default: the viewer chooses one. */
  readonly dot?: number | undefined
}

const headline = element("headline", HTMLElement)
const container = element("viewer", HTMLElement)
const lines = element("script", HTMLElement)
const command = element("command", HTMLElement)

const stopButton = element("stop", HTMLButtonElement)

const engineUrl = URL.createObjectURL(new Blob([element("engine", HTMLElement).textContent]))
/** The worker that simulates; undefined until it is needed, and after it has been stopped. */
let engine: Worker | undefined
let pending: Pending | undefined

/** The run in the URL. */
let current: Play = { flags: {}, script: [] }
/** The displayed run. Actions are timed in ms since its clients started. */
let shown: Omit<RunData, "columns" | "headline"> = { clientStartUs: 0, texts: [], timeLimitMs: 0 }
/** When playback pauses, in ms since clients started. */
let breakpointMs = 0

// Manual actions.

/** The displayed time, in ms since clients started. */
const nowMs = (): number => Math.max(0, (viewer.moment() - shown.clientStartUs) / 1000)

/** The displayed run, with the actions that are still being simulated. */
const edited = (): Play => (pending?.resumeAtMs === undefined ? current : pending.play)

/** Changes the script of the displayed run, after any changes that are still being simulated. */
const edit = (change: (script: Play["script"]) => Play["script"], resumeAtMs: number): void => {
  const { flags, script } = edited()
  const play = { flags, script: change(script) }
  // A URL may have several invalid lines, and the user must be able to undo one after another.
  if (tools.element.inert) location.hash = write(play)
  else simulate({ play, isFromUrl: false, resumeAtMs })
}

const tools = Actions.make(
  () => ({ script: edited().script, nowMs: nowMs(), timeLimitMs: shown.timeLimitMs }),
  (line) => edit((script) => insert(script, line), timeOf(line))
)

const viewer = mount(container, {
  textOf: (message) => Promise.resolve(shown.texts[message] ?? ""),
  onSelect: ({ dot }, isDefault) => {
    const selection = isDefault ? undefined : dot
    // While the tools are inert, the viewer still shows the run of an earlier URL.
    if (tools.element.inert || selection === readSelection(location.hash.slice(1))) return
    history.replaceState(undefined, "", `#${write(current, selection)}`)
  },
  tools: {
    ...tools,
    status: element("status", HTMLElement),
    breakpoint: () => shown.clientStartUs + 1000 * breakpointMs
  }
})

// The script and the simulation.

/** Renders the script, with a button that undoes each line. */
const renderScript = (script: Play["script"]): void => {
  const undoButtons = () => [...lines.querySelectorAll("button")]
  const focused = undoButtons().findIndex((button) => button.matches(":focus-visible"))
  lines.replaceChildren(
    ...script.map((line) => {
      const undo = html("button", { type: "button", "aria-label": `Undo ${line}` }, "Undo")
      Actions.onClick(undo, ({ detail: clickCount }) => {
        // A user of the keyboard goes on to undo the next line.
        if (clickCount === 0) undo.focus()
        edit((all) => all.filter((_, index) => index !== all.indexOf(line)), nowMs())
      })
      return html("li", {}, html("code", {}, line), " ", undo)
    })
  )
  // Keep the focus in the list for keyboard users.
  undoButtons()[Math.min(focused, script.length - 1)]?.focus({ preventScroll: true })
}

/** Makes a run the current one, in the list of scenes, the form, the script and the command. */
const setCurrent = (play: Play): void => {
  current = play
  SceneLinks.update(play)
  Form.fill(play.flags)
  tools.suggestValue(play.script)
  renderScript(play.script)
  command.textContent = commandOf(play)
}

const setHeadline = (text: string, isBad = false): void => {
  headline.textContent = text
  headline.classList.toggle("alert", isBad)
}

const show = ({ dot, isFromUrl, play, resumeAtMs }: Pending, run: RunData): void => {
  if (!isFromUrl) {
    history.pushState(undefined, "", `#${write(play)}`)
    setCurrent(play)
  }
  const { columns } = run
  const names = columns.names.slice(0, columns.nodeCount)
  const { node } = tools
  const chosen = (isFromUrl ? faultyNode(play.script) : undefined) ?? node.value
  node.replaceChildren(...names.map((name) => html("option", {}, name)))
  node.value = names.includes(chosen) ? chosen : (names[0] ?? "")
  shown = run
  const isFaultLeft = names.some((name) => canHeal(play.script, name, run.timeLimitMs))
  breakpointMs = Actions.breakpointMs(run.timeLimitMs, isFaultLeft ? resumeAtMs : 0)
  container.classList.remove("empty")
  tools.element.inert = false
  viewer.draw(columns, resumeAtMs === undefined ? dot : "same")
  const known = resumeAtMs === undefined ? undefined : viewer.watch(run.clientStartUs + 1000 * resumeAtMs)
  setHeadline(known === undefined ? run.headline : `The value ${known} is already known. ${run.headline}`)
}

const setPending = (next: Pending | undefined): void => {
  pending = next
  stopButton.hidden = next === undefined
}

/** Ends the run in progress. It terminates the worker, which works even in the middle of a long simulation step. */
const stop = (): void => {
  if (pending === undefined) return
  engine?.terminate()
  engine = undefined
  setPending(undefined)
}

/** Says why a run is not shown. */
const refuse = (message: string): void => {
  // The diagrams stay only if they show the run in the URL.
  container.classList.toggle("empty", tools.element.inert)
  setHeadline(message, true)
  headline.scrollIntoView({ block: "nearest" })
}

const startEngine = (): Worker => {
  const worker = new Worker(engineUrl)
  worker.addEventListener("message", ({ data }: MessageEvent<Reply>) => {
    const finished = pending
    // A terminated worker may have left a reply in the queue.
    if (worker !== engine || finished === undefined) return
    if (data._tag === "Progress") return setHeadline(`Simulating: ${Math.round(100 * data.share)} %`)
    setPending(undefined)
    if (data._tag === "Shown") show(finished, data.run)
    // A refused action is in no script, so the number of its line would mean nothing.
    else if (finished.resumeAtMs !== undefined) refuse(`Refused, and nothing has changed: ${data.reason}`)
    else refuse(data.message)
  })
  return worker
}

const simulate = (next: Pending): void => {
  stop()
  engine ??= startEngine()
  setPending(next)
  if (next.resumeAtMs === undefined) setHeadline("Simulating")
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a Worker has no origins
  engine.postMessage(next.play)
}

/**
 * Simulates the run in the URL, or the first scene if the URL has no fragment. An empty fragment (a trailing `#`)
 * selects the defaults.
 */
const load = (): void => {
  const address = location.href.includes("#") ? location.hash : SceneLinks.first
  setCurrent(read(address.slice(1)))
  // Until this run is displayed, an action would apply to a run that the user cannot see.
  tools.element.inert = true
  simulate({ play: current, isFromUrl: true, dot: readSelection(address.slice(1)) })
}

stopButton.addEventListener("click", () => {
  stop()
  refuse("Stopped. Choose a scene, or a smaller cluster below.")
})
Form.onSubmit(
  () => current,
  (play) => {
    simulate({ play, isFromUrl: false })
    // The form is far below the diagrams that it changes.
    container.scrollIntoView()
  }
)
addEventListener("hashchange", load)
SceneLinks.onRestart(load)
load()
