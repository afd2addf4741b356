/**
 * Assertions on messages for people. They check the facts (names, numbers, flags) and leave the wording free.
 */
import { assert } from "@effect/vitest"

/** A fact matches whole words and numbers only, so that "1" is not found in "12", "1,200" or "n1". */
const patternOf = (fact: string): string => {
  const escaped = fact.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`).replaceAll(" ", String.raw`\s+`)
  const before = /^\w/.test(fact) ? String.raw`(?<!\w|\d[.,](?=\d))` : ""
  const after = /\w$/.test(fact) ? String.raw`(?!\w|(?<=\d)[.,]\d)` : ""
  return before + escaped + after
}

/** Asserts that a text has these facts in this order, wherever its lines are broken. */
export const assertMentions = (text: string | undefined, ...facts: ReadonlyArray<string>): void => {
  assert.isNotEmpty(facts)
  assert.match(text ?? "", new RegExp(facts.map(patternOf).join(".*?"), "s"))
}

/** Asserts that there is one text for each list of facts, and that it has them. */
export const assertEachMentions = (
  texts: ReadonlyArray<string>,
  ...expected: ReadonlyArray<ReadonlyArray<string>>
): void => {
  assert.lengthOf(texts, expected.length, texts.join("\n"))
  expected.forEach((facts, index) => assertMentions(texts[index], ...facts))
}
