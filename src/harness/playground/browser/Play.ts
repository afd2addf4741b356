/**
 * The program of the playground's page. The address says what is simulated; whatever somebody does changes the address, so the way
 * back undoes it.
 */
import { html } from "../../report/viewer/Svg.ts"
import { mount } from "../../report/viewer/Viewer.ts"
import { type Play, read, write } from "../Address.ts"
import { quote } from "../../../text/Shell.ts"
import type { Shown } from "../Engine.ts"
import type { Question, Reply } from "./Worker.ts"

const element = <Found extends HTMLElement>(id: string, kind: new () => Found): Found => {
  const found = document.getElementById(id)
  if (found instanceof kind) return found
  throw new Error(`the page has no ${id}`)
}

const links = [...document.querySelectorAll<HTMLAnchorElement>("#scenes a")]
const gist = element("gist", HTMLElement)
const form = element("settings", HTMLFormElement)
const lines = element("script", HTMLElement)
const command = element("command", HTMLElement)

const start = (): Worker => {
  const program = new Blob([element("engine", HTMLElement).textContent])
  return new Worker(URL.createObjectURL(program))
}
const engine = start()

/** What is simulated; or what is shown, if that was refused. */
let play: Play = { flags: {}, script: [] }
let shown = play
/** The number of the latest question. Replies to older ones come too late. */
let latest = 0
/** The texts of the messages of the run that is shown. */
let texts: ReadonlyArray<string> = []
/** Whether the run that is shown is the one that is simulated, but for the latest deeds. */
let isSame = false
/** When clients began in the run that is shown, in µs. Everything that is done by hand has its time since then, in ms. */
let begin = 0
/** From which time on to watch what is simulated if it is the same run. */
let next = 0

// What can be done by hand.

const node = html("select", { "aria-label": "Node" })
const value = html("input", { "aria-label": "Value", size: 8, value: "news" })
const deeds = [
  ["Broadcast", "broadcast", "A client gives it this value"],
  ["Pause it", "pause", "It does nothing until it is healed, and then goes on"],
  ["Crash it", "crash", "It is down until it is healed, and comes back with what it knew"],
  ["Wipe it", "wipe", "It is down until it is healed, and comes back knowing nothing"],
  ["Cut it off", "cut-off", "No message reaches it or leaves it until it is healed"],
  ["Heal it", "heal", "It runs again, and hears all others"]
] as const

/** The text of a value. What is no JSON is taken for a string. */
const valueOf = (text: string): string => {
  try {
    JSON.parse(text)
    return text
  } catch {
    return JSON.stringify(text)
  }
}

const timeOf = (line: string): number => Number.parseFloat(line)

/** The time that is shown. */
const now = (): number => Math.max(0, (viewer.moment() - begin) / 1000)

/** Does something to the node that is chosen, at the moment that is shown. */
const perform = (word: string): void => {
  // Two things at one time have no order, so the second comes 1 ms later.
  let at = Math.ceil(now())
  while (play.script.some((line) => timeOf(line) === at)) at++
  const line = [at, word, node.value, ...(word === "broadcast" ? [valueOf(value.value)] : [])].join(" ")
  go({ ...play, script: [...play.script, line].toSorted((a, b) => timeOf(a) - timeOf(b)) }, at)
}

const tools = html(
  "div",
  { class: "controls tools", role: "group", "aria-label": "Do something at this moment" },
  "Now, at ",
  node,
  ...deeds.flatMap(([name, word, title]) => {
    const button = html("button", { type: "button", title }, name)
    button.addEventListener("click", () => perform(word))
    return word === "broadcast" ? [value, button] : [button]
  })
)

value.addEventListener("keydown", ({ key }) => key === "Enter" && perform("broadcast"))

const viewer = mount(element("viewer", HTMLElement), (message) => Promise.resolve(texts[message] ?? ""), {
  element: tools,
  pick: (name) => (node.value = name)
})

// What is simulated.

type Field = HTMLInputElement | HTMLSelectElement

const fields: ReadonlyArray<Field> = [...form.elements].filter(
  (field) => field instanceof HTMLInputElement || field instanceof HTMLSelectElement
)
const isBox = (field: Field): field is HTMLInputElement => field.type === "checkbox"
const usualOf = (field: Field): string =>
  (field instanceof HTMLInputElement ? field.defaultValue : field.options[0]?.value) ?? ""

/** Shows flags in the form. */
const fill = ({ nemesis = "", ...flags }: Play["flags"]): void => {
  for (const field of fields) {
    if (isBox(field)) field.checked = nemesis.split(",").includes(field.value)
    else field.value = flags[field.name] ?? usualOf(field)
  }
}

/** What the form says, without what has its default. Flags that the form does not have stay as they are. */
const filled = (): Play["flags"] => {
  const names = new Set(fields.map(({ name }) => name))
  const faults = fields.flatMap((field) => (isBox(field) && field.checked ? [field.value] : []))
  const changed = fields.filter((field) => !isBox(field) && field.value !== usualOf(field))
  return Object.fromEntries([
    ...Object.entries(play.flags).filter(([name]) => !names.has(name)),
    ...changed.map((field) => [field.name, field.value]),
    ...(faults.length === 0 ? [] : [["nemesis", faults.join()]])
  ])
}

/** Proposes a value that no line has: to broadcast the same again is no news. */
const propose = (script: ReadonlyArray<string>): void => {
  const isTold = (text: string): boolean => script.some((line) => line.endsWith(` ${valueOf(text)}`))
  for (let more = 2; isTold(value.value); more++) value.value = `news ${more}`
}

/** Shows the script, and the command that repeats the run. */
const tell = ({ flags, script }: Play): void => {
  propose(script)
  lines.replaceChildren(
    ...script.map((line, place) => {
      const remove = html("button", { type: "button", "aria-label": `Undo ${line}` }, "Undo")
      remove.addEventListener("click", ({ detail }) => {
        go({ flags, script: script.toSpliced(place, 1) }, now())
        // Who came here by keys stays here.
        if (detail === 0) lines.querySelectorAll("button")[Math.min(place, script.length - 2)]?.focus()
      })
      return html("li", {}, html("code", {}, line), " ", remove)
    })
  )
  const words = Object.entries(flags).flatMap(([name, text]) => [`--${name}`, text])
  const all = ["maelstrom-gossip", "simulate", ...words, ...(script.length === 0 ? [] : ["--script", "script.txt"])]
  command.textContent = all.map(quote).join(" ")
}

const say = (text: string, isBad = false): void => {
  gist.textContent = text
  gist.classList.toggle("struck", isBad)
}

const show = ({ begin: from, columns, gist: text, texts: all }: Shown): void => {
  const chosen = node.value
  node.replaceChildren(...columns.names.slice(0, columns.nodeCount).map((name) => html("option", {}, name)))
  node.value = columns.names.includes(chosen) ? chosen : (columns.names[0] ?? "")
  texts = all
  begin = from
  shown = play
  viewer.draw(columns, isSame)
  if (isSame) viewer.watch(begin + 1000 * next)
  isSame = true
  tools.inert = false
  say(text)
}

engine.addEventListener("message", ({ data }: MessageEvent<Reply>) => {
  if (data.id !== latest) return
  if (data._tag === "Shown") show(data.run)
  else if (data._tag === "Refused") {
    say(data.message, true)
    gist.scrollIntoView({ block: "nearest" })
    // Otherwise whatever is done next would be refused as well.
    if (isSame) play = shown
  } else say(`Simulating: ${Math.round(100 * data.share)} %`)
})

/** What tells one cluster from another, whatever is done to it. */
const clusterOf = ({ flags }: Play): string => Object.entries(flags).toSorted().join("&")

/** Simulates what the address says, or else the first scene. An address that ends with `#` says that all is as usual. */
const simulate = (from?: number): void => {
  isSame &&= from !== undefined
  next = from ?? 0
  // What is done now would be done to a run that nobody sees.
  tools.inert = !isSame
  const address = location.href.includes("#") ? location.hash : (links[0]?.hash ?? "")
  play = read(address.slice(1))
  for (const link of links) link.ariaCurrent = String(clusterOf(read(link.hash.slice(1))) === clusterOf(play))
  fill(play.flags)
  tell(play)
  const question: Question = { id: ++latest, ...play }
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a Worker has no origins
  engine.postMessage(question)
}

/** Simulates something else; if it is the same run with another script, from this time on. */
const go = (to: Play, from?: number): void => {
  history.pushState(undefined, "", `#${write(to)}`)
  simulate(from)
}

form.addEventListener("submit", (event) => {
  event.preventDefault()
  go({ flags: filled(), script: play.script })
  // The form is far below what it changes.
  gist.scrollIntoView()
})
addEventListener("hashchange", () => simulate())
for (const link of links) {
  // A scene begins again if it is chosen again, though the address stays.
  link.addEventListener("click", () => link.hash === location.hash && simulate())
}
simulate()
