/**
 * The playground's form for the settings of another cluster.
 */
import type { Play } from "../Address.ts"
import { fit } from "../ScriptLines.ts"
import { element } from "./Elements.ts"

const form = element("settings", HTMLFormElement)
const keepScript = element("keep-script", HTMLInputElement)

type Field = HTMLInputElement | HTMLSelectElement

const fields: ReadonlyArray<Field> = [...form.querySelectorAll("[name]")].filter(
  (field) => field instanceof HTMLInputElement || field instanceof HTMLSelectElement
)
const isCheckbox = (field: Field): field is HTMLInputElement => field.type === "checkbox"
const defaultOf = (field: Field): string =>
  (field instanceof HTMLInputElement ? field.defaultValue : field.options[0]?.value) ?? ""

/** Fills the form from flags. */
export const fill = ({ nemesis = "", ...flags }: Play["flags"]): void => {
  for (const field of fields) {
    if (isCheckbox(field)) field.checked = nemesis.split(",").includes(field.value)
    else field.value = flags[field.name] ?? defaultOf(field)
  }
}

/** Reads the flags from the form, omitting defaults. The flags of `before` that have no field are kept. */
const readFlags = (before: Play["flags"]): Play["flags"] => {
  const names = new Set(fields.map(({ name }) => name))
  const faults = fields.flatMap((field) => (isCheckbox(field) && field.checked ? [field.value] : []))
  const changed = fields.filter((field) => !isCheckbox(field) && field.value !== defaultOf(field))
  return Object.fromEntries([
    ...Object.entries(before).filter(([name]) => !names.has(name)),
    ...changed.map((field) => [field.name, field.value]),
    ...(faults.length === 0 ? [] : [["nemesis", faults.join()]])
  ])
}

const numberOf = (name: string): number => Number(fields.find((field) => field.name === name)?.value)

/** Calls `submit` with the run that the user asks for. It has the current script, unless the user drops that. */
export const onSubmit = (current: () => Play, submit: (play: Play) => void): void =>
  form.addEventListener("submit", (event) => {
    event.preventDefault()
    // The space key must toggle playback, and not submit the form again.
    event.submitter?.blur()
    const { flags, script } = current()
    submit({
      flags: readFlags(flags),
      script: keepScript.checked ? fit(script, numberOf("node-count"), 1000 * numberOf("time-limit")) : []
    })
  })
