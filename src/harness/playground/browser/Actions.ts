/**
 * The playground's controls that act on a node. A button is enabled only where its action has an effect.
 */
import { html } from "../../report/viewer/Svg.ts"
import type { Play } from "../Address.ts"
import { canHeal, timeOf } from "../ScriptLines.ts"

/** The run and the time at which the user acts. Times in ms since clients started. */
export interface Situation {
  readonly script: Play["script"]
  readonly nowMs: number
  /** When clients stop, and all faults end. */
  readonly timeLimitMs: number
}

/** The controls. */
export interface Actions {
  readonly element: HTMLElement
  readonly node: HTMLSelectElement
  /** Enables the buttons that work in the current situation. */
  readonly update: () => void
  /** Suggests a value that the script does not have yet, because broadcasting a known value does nothing. */
  readonly suggestValue: (script: Play["script"]) => void
}

/** Playback pauses this long before clients stop, so that the user can still act. */
const pauseMarginMs = 100

/**
 * When playback pauses. `resumedAtMs` is the time of an action after which a fault is left. If that is within the
 * margin, playback pauses again halfway to the end, so that the user can still heal the node.
 */
export const breakpointMs = (timeLimitMs: number, resumedAtMs = 0): number =>
  resumedAtMs < timeLimitMs - pauseMarginMs || resumedAtMs >= timeLimitMs
    ? timeLimitMs - pauseMarginMs
    : Math.floor((resumedAtMs + timeLimitMs) / 2)

const verbs = [
  ["Broadcast", "broadcast", "A client sends it this value"],
  ["Pause it", "pause", "It is frozen until it is healed, and then resumes"],
  ["Crash it", "crash", "It is down until it is healed, and restarts with its state"],
  ["Wipe it", "wipe", "It is down until it is healed, and restarts with empty state"],
  ["Cut it off", "cut-off", "No message reaches it or leaves it until it is healed"],
  ["Heal it", "heal", "Ends the faults that the script has given this node. A random fault ends by itself"]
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

/** The time of the next action. Two actions at the same time would have no defined order, so the second comes later. */
const nextTimeMs = ({ nowMs, script }: Situation): number => {
  const taken = new Set(script.map(timeOf))
  let atMs = Math.ceil(nowMs)
  while (taken.has(atMs)) atMs++
  return atMs
}

/**
 * Lets a button or a link act once for each click or double click. It then gives up the focus, so that the space key
 * and the arrow keys control the viewer.
 */
export const onClick = (button: HTMLElement, act: (event: MouseEvent) => void): void =>
  button.addEventListener("click", (event) => {
    button.blur()
    if (event.detail <= 1) act(event)
  })

/** Creates the controls. An action calls `add` with its line for the script. */
export const make = (situation: () => Situation, add: (line: string) => void): Actions => {
  const node = html("select", { "aria-label": "Node" })
  const value = html("input", { "aria-label": "Value", size: 8, value: "news" })
  const note = html("p", { role: "status" })
  const perform = (verb: string): void =>
    add([nextTimeMs(situation()), verb, node.value, ...(verb === "broadcast" ? [toJson(value.value)] : [])].join(" "))
  const buttons = verbs.map(([name, verb, title]) => ({
    verb,
    button: html("button", { type: "button", title }, name)
  }))
  for (const { button, verb } of buttons) onClick(button, () => perform(verb))
  value.addEventListener("keydown", ({ key, repeat }) => key === "Enter" && !repeat && perform("broadcast"))

  const update = (): void => {
    const now = situation()
    const { nowMs, script, timeLimitMs } = now
    const atMs = nextTimeMs(now)
    for (const { button, verb } of buttons) {
      const isTooLate = verb !== "broadcast" && atMs >= timeLimitMs
      button.disabled = isTooLate || (verb === "heal" && !canHeal(script, node.value, atMs))
    }
    const text =
      nowMs < timeLimitMs - pauseMarginMs
        ? ""
        : `Clients stop at ${timeLimitMs / 1000} s, and all faults end then. ` +
          "You can break or heal a node only before that time."
    // Setting the same text again would make a screen reader repeat it.
    if (note.textContent !== text) note.textContent = text
  }

  const suggestValue = (script: Play["script"]): void => {
    const isUsed = (text: string): boolean => script.some((line) => line.endsWith(` ${toJson(text)}`))
    for (let more = 2; isUsed(value.value); more++) value.value = `news ${more}`
  }

  const element = html(
    "div",
    { class: "controls tools", role: "group", "aria-label": "Do something at this moment" },
    "Now, at ",
    node,
    value,
    ...buttons.map(({ button }) => button),
    note
  )
  return { element, node, update, suggestValue }
}
