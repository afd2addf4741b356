/**
 * Durations as people write them.
 */

const units: ReadonlyArray<readonly [names: RegExp, ms: number]> = [
  [/^(ms|millis?|milliseconds?)$/, 1],
  [/^(s|seconds?)$/, 1000],
  [/^(m|minutes?)$/, 60_000],
  [/^(h|hours?)$/, 3_600_000],
  [/^(d|days?)$/, 86_400_000],
  [/^(w|weeks?)$/, 604_800_000]
]

/** One term of a sum such as `1h30m`. Sticky, so that the terms leave no gap. */
const term = /(\d+(?:\.\d+)?) ?([a-z]+)(?: (?=\d))?/gy

/** The ms that a text such as `30s`, `1h30m` or `1 hour` means; undefined if it is no duration. A bare number could mean seconds or ms, so it is none. */
export const parseMs = (text: string): number | undefined => {
  if (text.replaceAll(term, "") !== "") return undefined
  const termsMs = Array.from(
    text.matchAll(term),
    ([, amount, unit = ""]) => Number(amount) * (units.find(([names]) => names.test(unit))?.[1] ?? NaN)
  )
  const ms = Math.ceil(termsMs.reduce((sum, termMs) => sum + termMs, 0))
  return ms > 0 ? ms : undefined
}
