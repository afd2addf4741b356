/**
 * The outcome of a run's challenge on its page: each figure beside its limit, and then whether the run has passed.
 */
import { capitalize } from "../../../node/text/Words.ts"
import {
  explain,
  formatLimit,
  formatValue,
  formatVerdict,
  type Judged,
  type Measured,
  nameOf,
  type Outcome
} from "../ChallengeText.ts"
import { badge, escape, sentence } from "./Html.ts"

const tile = (limit: Measured): string =>
  `<div><dt>${escape(capitalize(limit.label))}</dt><dd>${sentence(formatValue(limit))}</dd>` +
  `<small>${badge(limit.met, sentence(`${limit.met ? "below" : "not below"} ${formatLimit(limit)}`))}</small></div>`

/** The section as HTML; empty for a run without a challenge. */
export const section = (verdict: Judged, challenge: Outcome | undefined): string => {
  if (challenge === undefined) return ""
  const { limits, passed } = challenge
  const tiles = limits.length === 0 ? "" : `<dl>\n${limits.map(tile).join("\n")}\n</dl>`
  const outcome = passed === null ? "not judged" : badge(passed, formatVerdict({ ...verdict, challenge }).toLowerCase())
  const heading = `<h2>Challenge ${escape(nameOf(challenge))} <span class="verdict">${outcome}</span></h2>`
  const note = explain(challenge)
  return `<section id="challenge">${tiles}${heading}${note === undefined ? "" : `<p>${sentence(capitalize(note))}.</p>`}</section>`
}
