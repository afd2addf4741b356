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

/**
 * One term of a duration, such as `1h` or `30m` in `1h30m`. The pattern is sticky, so each term must begin where the
 * previous term ends.
 */
const term = /(\d+(?:\.\d+)?) ?([a-z]+)(?: (?=\d))?/gy

/**
 * Parses a duration such as `30s`, `1h30m` or `1 hour` to ms. Returns undefined if the text is not a positive duration.
 * A number without a unit is rejected too, because it could mean seconds or ms.
 */
export const parseMs = (text: string): number | undefined => {
  if (text.replaceAll(term, "") !== "") return undefined
  const termsMs = Array.from(
    text.matchAll(term),
    ([, amount, unit = ""]) => Number(amount) * (units.find(([names]) => names.test(unit))?.[1] ?? NaN)
  )
  const ms = Math.ceil(termsMs.reduce((sum, termMs) => sum + termMs, 0))
  return ms > 0 ? ms : undefined
}
