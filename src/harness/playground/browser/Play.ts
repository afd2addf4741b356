/**
 * The playground's main script. The URL determines what is simulated. Every action changes the URL, so the browser's
 * Back button undoes it.
 */
import { html } from "../../report/viewer/Svg.ts"
import { mount } from "../../report/viewer/Viewer.ts"
import { type Play, read, write } from "../Address.ts"
import { quote } from "../../../node/text/Shell.ts"
import type { RunData } from "../Engine.ts"
import type { Reply } from "./Worker.ts"

const element = <Found extends HTMLElement>(id: string, kind: new () => Found): Found => {
  const found = document.getElementById(id)
  if (found instanceof kind) return found
  throw new Error(`the page has no ${id}`)
}

const links = [...document.querySelectorAll<HTMLAnchorElement>("#scenes a")]
const headline = element("headline", HTMLElement)
const form = element("settings", HTMLFormElement)
const lines = element("script", HTMLElement)
const command = element("command", HTMLElement)

const stopButton = element("stop", HTMLButtonElement)

const engineUrl = URL.createObjectURL(new Blob([element("engine", HTMLElement).textContent]))
/** The worker that simulates; undefined until it is needed, and after it has been stopped. */
let engine: Worker | undefined
/** Whether the worker has a run in progress. */
let isBusy = false

/** The requested run; reset to the displayed run if the request was rejected. */
let play: Play = { flags: {}, script: [] }
let shown = play
/** The message texts of the displayed run. */
let texts: ReadonlyArray<string> = []
/** Whether the displayed run and the requested run differ only in their latest actions. */
let isSame = false
/** When clients started in the displayed run. Actions are timed relative to it, in ms. */
let clientStartUs = 0
/** The script time at which playback resumes once the same run has been simulated again. */
let resumeAtMs = 0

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

/** Applies an action to the selected node at the displayed time. */
const perform = (verb: string): void => {
  // Two actions at the same time would have no defined order, so the second comes 1 ms later.
  let at = Math.ceil(nowMs())
  while (play.script.some((line) => timeOf(line) === at)) at++
  const line = [at, verb, node.value, ...(verb === "broadcast" ? [toJson(value.value)] : [])].join(" ")
  navigate({ ...play, script: [...play.script, line].toSorted((a, b) => timeOf(a) - timeOf(b)) }, at)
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

const viewer = mount(element("viewer", HTMLElement), (message) => Promise.resolve(texts[message] ?? ""), {
  element: tools,
  pick: (name) => (node.value = name)
})

// The settings form, the script and the simulation.

type Field = HTMLInputElement | HTMLSelectElement

const fields: ReadonlyArray<Field> = [...form.elements].filter(
  (field) => field instanceof HTMLInputElement || field instanceof HTMLSelectElement
)
const isCheckbox = (field: Field): field is HTMLInputElement => field.type === "checkbox"
const defaultOf = (field: Field): string =>
  (field instanceof HTMLInputElement ? field.defaultValue : field.options[0]?.value) ?? ""

/** Fills the form from flags. */
const fillForm = ({ nemesis = "", ...flags }: Play["flags"]): void => {
  for (const field of fields) {
    if (isCheckbox(field)) field.checked = nemesis.split(",").includes(field.value)
    else field.value = flags[field.name] ?? defaultOf(field)
  }
}

/** Reads the flags from the form, omitting defaults. Flags that have no field in the form are kept. */
const readForm = (): Play["flags"] => {
  const names = new Set(fields.map(({ name }) => name))
  const faults = fields.flatMap((field) => (isCheckbox(field) && field.checked ? [field.value] : []))
  const changed = fields.filter((field) => !isCheckbox(field) && field.value !== defaultOf(field))
  return Object.fromEntries([
    ...Object.entries(play.flags).filter(([name]) => !names.has(name)),
    ...changed.map((field) => [field.name, field.value]),
    ...(faults.length === 0 ? [] : [["nemesis", faults.join()]])
  ])
}

/** Suggests a value that the script does not have yet, because broadcasting a known value does nothing. */
const suggestValue = (script: ReadonlyArray<string>): void => {
  const isUsed = (text: string): boolean => script.some((line) => line.endsWith(` ${toJson(text)}`))
  for (let more = 2; isUsed(value.value); more++) value.value = `news ${more}`
}

/** Renders the script and the command that reproduces the run. */
const renderScript = ({ flags, script }: Play): void => {
  suggestValue(script)
  lines.replaceChildren(
    ...script.map((line, index) => {
      const remove = html("button", { type: "button", "aria-label": `Undo ${line}` }, "Undo")
      remove.addEventListener("click", ({ detail }) => {
        navigate({ flags, script: script.toSpliced(index, 1) }, nowMs())
        // Keep the focus in the list for keyboard users.
        if (detail === 0) lines.querySelectorAll("button")[Math.min(index, script.length - 2)]?.focus()
      })
      return html("li", {}, html("code", {}, line), " ", remove)
    })
  )
  const words = Object.entries(flags).flatMap(([name, text]) => [`--${name}`, text])
  const all = ["maelstrom-gossip", "simulate", ...words, ...(script.length === 0 ? [] : ["--script", "script.txt"])]
  command.textContent = all.map(quote).join(" ")
}

const setHeadline = (text: string, isBad = false): void => {
  headline.textContent = text
  headline.classList.toggle("alert", isBad)
}

const show = ({ clientStartUs: startUs, columns, headline: text, texts: all }: RunData): void => {
  const chosen = node.value
  node.replaceChildren(...columns.names.slice(0, columns.nodeCount).map((name) => html("option", {}, name)))
  node.value = columns.names.includes(chosen) ? chosen : (columns.names[0] ?? "")
  texts = all
  clientStartUs = startUs
  shown = play
  viewer.draw(columns, isSame)
  if (isSame) viewer.watch(clientStartUs + 1000 * resumeAtMs)
  isSame = true
  tools.inert = false
  setHeadline(text)
}

const setBusy = (isNowBusy: boolean): void => {
  isBusy = isNowBusy
  stopButton.hidden = !isNowBusy
}

/** Ends the run in progress. It terminates the worker, which works even in the middle of a long simulation step. */
const stop = (): void => {
  if (!isBusy) return
  engine?.terminate()
  engine = undefined
  setBusy(false)
}

/** Says why the requested run is not shown. */
const reject = (message: string): void => {
  setHeadline(message, true)
  headline.scrollIntoView({ block: "nearest" })
  // Drop the rejected action, or every later action would be rejected too.
  if (isSame) play = shown
}

const startEngine = (): Worker => {
  const worker = new Worker(engineUrl)
  worker.addEventListener("message", ({ data }: MessageEvent<Reply>) => {
    // A terminated worker may have left a reply in the queue.
    if (worker !== engine) return
    if (data._tag === "Progress") return setHeadline(`Simulating: ${Math.round(100 * data.share)} %`)
    setBusy(false)
    if (data._tag === "Shown") show(data.run)
    else reject(data.message)
  })
  return worker
}

stopButton.addEventListener("click", () => {
  stop()
  reject("Stopped. Choose a scene, or a smaller cluster below.")
})

/** Identifies a cluster by its flags, ignoring the script. */
const clusterKey = ({ flags }: Play): string => Object.entries(flags).toSorted().join("&")

/**
 * Simulates the run in the URL, or the first scene if the URL has no fragment. An empty fragment (a trailing `#`)
 * selects the defaults.
 */
const simulate = (from?: number): void => {
  isSame &&= from !== undefined
  resumeAtMs = from ?? 0
  // Until the new run is displayed, an action would apply to a run that the user cannot see.
  tools.inert = !isSame
  const address = location.href.includes("#") ? location.hash : (links[0]?.hash ?? "")
  play = read(address.slice(1))
  for (const link of links) link.ariaCurrent = String(clusterKey(read(link.hash.slice(1))) === clusterKey(play))
  fillForm(play.flags)
  renderScript(play)
  stop()
  engine ??= startEngine()
  setBusy(true)
  if (!isSame) setHeadline("Simulating")
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a Worker has no origins
  engine.postMessage(play)
}

/** Navigates to another run. If only its script differs, playback resumes at `from`. */
const navigate = (to: Play, from?: number): void => {
  history.pushState(undefined, "", `#${write(to)}`)
  simulate(from)
}

form.addEventListener("submit", (event) => {
  event.preventDefault()
  navigate({ flags: readForm(), script: play.script })
  // The form is far below the diagrams that it changes.
  headline.scrollIntoView()
})
addEventListener("hashchange", () => simulate())
for (const link of links) {
  // Clicking the current scene restarts it, although the URL does not change.
  link.addEventListener("click", () => link.hash === location.hash && simulate())
}
simulate()
