/**
 * The playground's main script. The URL determines what is shown. An action asks for another run, and changes the URL
 * and the page only once that run has been simulated. So a refused action changes nothing, and the Back button undoes
 * any other action.
 */
import { html } from "../../report/viewer/Svg.ts"
import { mount } from "../../report/viewer/Viewer.ts"
import { commandOf, type Play, read, write } from "../Address.ts"
import type { RunData } from "../Engine.ts"
import { element } from "./Elements.ts"
import * as Form from "./Form.ts"
import type { Reply } from "./Worker.ts"

/** A run that is being simulated. */
interface Pending {
  readonly play: Play
  /** Whether the run comes from the URL, rather than from an action or the form. */
  readonly isFromUrl: boolean
  /** If only its script differs from the displayed run: the script time at which playback resumes. */
  readonly resumeAtMs?: number
}

const links = [...document.querySelectorAll<HTMLAnchorElement>("#scenes a")]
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
/** The message texts of the displayed run. */
let texts: ReadonlyArray<string> = []
/** When clients started in the displayed run. Actions are timed relative to it, in ms. */
let clientStartUs = 0

// Manual actions.

const node = html("select", { "aria-label": "Node" })
const value = html("input", { "aria-label": "Value", size: 8, value: "news" })
const actions = [
  ["Broadcast", "broadcast", "A client sends it this value"],
  ["Pause it", "pause", "It is frozen until it is healed, and then resumes"],
  ["Crash it", "crash", "It is down until it is healed, and restarts with its state"],
  ["Wipe it", "wipe", "It is down until it is healed, and restarts with empty state"],
  ["Cut it off", "cut-off", "No message reaches it or leaves it until it is healed"],
  ["Heal it", "heal", "It runs again, and is reconnected to all others"]
] as const

/** Converts input to JSON text. Anything that is not JSON becomes a string. */
const toJson = (text: string): string => {
  try {
    JSON.parse(text)
    return text
  } catch {
    return JSON.stringify(text)
  }
}

const timeOf = (line: string): number => Number.parseFloat(line)

/** The displayed time, in ms since clients started. */
const nowMs = (): number => Math.max(0, (viewer.moment() - clientStartUs) / 1000)

/** Changes the script of the displayed run, after any changes that are still being simulated. */
const edit = (change: (script: Play["script"]) => Play["script"], resumeAtMs: number): void => {
  const { flags, script } = pending?.resumeAtMs === undefined ? current : pending.play
  const play = { flags, script: change(script) }
  // A URL may have several invalid lines, and the user must be able to undo one after another.
  if (tools.inert) location.hash = write(play)
  else simulate({ play, isFromUrl: false, resumeAtMs })
}

/** Applies an action to the selected node at the displayed time. */
const perform = (verb: string): void => {
  // Two actions at the same time would have no defined order, so the second comes 1 ms later.
  const taken = new Set((pending?.play ?? current).script.map(timeOf))
  let at = Math.ceil(nowMs())
  while (taken.has(at)) at++
  const line = [at, verb, node.value, ...(verb === "broadcast" ? [toJson(value.value)] : [])].join(" ")
  edit((script) => [...script, line].toSorted((a, b) => timeOf(a) - timeOf(b)), at)
}

const tools = html(
  "div",
  { class: "controls tools", role: "group", "aria-label": "Do something at this moment" },
  "Now, at ",
  node,
  ...actions.flatMap(([name, verb, title]) => {
    const button = html("button", { type: "button", title }, name)
    button.addEventListener("click", () => perform(verb))
    return verb === "broadcast" ? [value, button] : [button]
  })
)

value.addEventListener("keydown", ({ key }) => key === "Enter" && perform("broadcast"))

const viewer = mount(container, (message) => Promise.resolve(texts[message] ?? ""), { element: tools, node })

// The script and the simulation.

/** Suggests a value that the script does not have yet, because broadcasting a known value does nothing. */
const suggestValue = (script: ReadonlyArray<string>): void => {
  const isUsed = (text: string): boolean => script.some((line) => line.endsWith(` ${toJson(text)}`))
  for (let more = 2; isUsed(value.value); more++) value.value = `news ${more}`
}

/** Renders the script, with a button that undoes each line. */
const renderScript = (script: Play["script"]): void => {
  const undoButtons = () => [...lines.querySelectorAll("button")]
  const focused = undoButtons().findIndex((button) => button === document.activeElement)
  lines.replaceChildren(
    ...script.map((line) => {
      const undo = html("button", { type: "button", "aria-label": `Undo ${line}` }, "Undo")
      undo.addEventListener("click", () =>
        edit((all) => all.filter((_, index) => index !== all.indexOf(line)), nowMs())
      )
      return html("li", {}, html("code", {}, line), " ", undo)
    })
  )
  // Keep the focus in the list for keyboard users.
  undoButtons()[Math.min(focused, script.length - 1)]?.focus({ preventScroll: true })
}

/** Identifies a cluster by its flags, ignoring the script. */
const clusterKey = ({ flags }: Play): string => Object.entries(flags).toSorted().join("&")

/** Makes a run the current one, in the list of scenes, the form, the script and the command. */
const setCurrent = (play: Play): void => {
  current = play
  for (const link of links) link.ariaCurrent = String(clusterKey(read(link.hash.slice(1))) === clusterKey(play))
  Form.fill(play.flags)
  suggestValue(play.script)
  renderScript(play.script)
  command.textContent = commandOf(play)
}

const setHeadline = (text: string, isBad = false): void => {
  headline.textContent = text
  headline.classList.toggle("alert", isBad)
}

const show = ({ isFromUrl, play, resumeAtMs }: Pending, run: RunData): void => {
  if (!isFromUrl) {
    history.pushState(undefined, "", `#${write(play)}`)
    setCurrent(play)
  }
  const { columns } = run
  const names = columns.names.slice(0, columns.nodeCount)
  const chosen = node.value
  node.replaceChildren(...names.map((name) => html("option", {}, name)))
  node.value = names.includes(chosen) ? chosen : (names[0] ?? "")
  texts = run.texts
  clientStartUs = run.clientStartUs
  container.hidden = false
  tools.inert = false
  viewer.draw(columns, resumeAtMs !== undefined)
  if (resumeAtMs !== undefined) viewer.watch(clientStartUs + 1000 * resumeAtMs)
  setHeadline(run.headline)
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
  container.hidden = tools.inert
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
  const address = location.href.includes("#") ? location.hash : (links[0]?.hash ?? "")
  setCurrent(read(address.slice(1)))
  // Until this run is displayed, an action would apply to a run that the user cannot see.
  tools.inert = true
  simulate({ play: current, isFromUrl: true })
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
    headline.scrollIntoView()
  }
)
addEventListener("hashchange", load)
for (const link of links) {
  // Clicking the current scene restarts it, although the URL does not change.
  link.addEventListener("click", () => link.hash === location.hash && load())
}
load()
