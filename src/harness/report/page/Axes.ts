/**
 * Lays out the axes of charts: when an axis is logarithmic, where its ticks are, and how its labels are shortened.
 */

const maxOf = (numbers: ReadonlyArray<number>): number => numbers.reduce((most, one) => Math.max(most, one), -Infinity)

/** The smallest number above 0; Infinity if there is none. */
export const minPositiveOf = (numbers: ReadonlyArray<number>): number =>
  numbers.reduce((least, one) => (one > 0 ? Math.min(least, one) : least), Infinity)

/** Whether these numbers span more than an order of magnitude, so that a linear axis would crowd the small ones. */
export const spansMagnitudes = (numbers: ReadonlyArray<number>): boolean => maxOf(numbers) > 10 * minPositiveOf(numbers)

/** The smallest distance between two neighbours, as a share of the axis. */
const narrowestGapOf = (positions: ReadonlyArray<number>): number =>
  minPositiveOf(positions.slice(1).map((position, index) => position - (positions[index] ?? 0))) /
  (maxOf(positions) - (positions[0] ?? 0))

/**
 * Where ascending values lie on a logarithmic axis, on which 0 lies one factor of 3 below the smallest other value.
 * Undefined if a linear axis suits them better, as it does 1, 2, 3, … 20.
 */
export const toLogPositions = (values: ReadonlyArray<number>): ReadonlyArray<number> | undefined => {
  if (!spansMagnitudes(values) || values.some((value) => value < 0)) return undefined
  const zero = minPositiveOf(values) / 3
  const positions = values.map((value) => Math.log10(value || zero))
  return narrowestGapOf(positions) > narrowestGapOf(values) ? positions : undefined
}

/** Evenly spaced ticks at round numbers, about five of them. They suit a narrow range of a logarithmic axis. */
export const evenTicks = (min: number, max: number): Array<number> => {
  const power = 10 ** Math.floor(Math.log10((max - min) / 5))
  const step = power * ([1, 2, 5].find((digit) => max - min <= 6 * digit * power) ?? 10)
  return Array.from({ length: 7 }, (_, index) => (Math.ceil(min / step) + index) * step).filter((tick) => tick <= max)
}

/** At most `maxChars` characters of a label, which end `dropped` characters before its end. */
const excerpt = (label: string, maxChars: number, dropped: number): string => {
  if (label.length <= maxChars) return label
  const tail = dropped === 0 ? "" : "…"
  const head = label.slice(0, Math.max(label.length - dropped, maxChars - 1)) + tail
  return head.length <= maxChars ? head : `…${head.slice(1 - maxChars)}`
}

/**
 * Shortens distinct labels so that they still differ. It prefers their ends, where paths usually differ. If no part of
 * the labels tells all of them apart, it numbers them.
 */
export const shortenLabels = (labels: ReadonlyArray<string>, maxChars: number): ReadonlyArray<string> => {
  const maxLength = Math.max(0, maxOf(labels.map(({ length }) => length)))
  let commonEnd = 0
  while (commonEnd < maxLength && labels.every((label) => label.at(-1 - commonEnd) === labels[0]?.at(-1 - commonEnd))) {
    commonEnd++
  }
  for (const dropped of [0, ...Array.from({ length: maxLength - commonEnd }, (_, more) => commonEnd + more)]) {
    const texts = labels.map((label) => excerpt(label, maxChars, dropped))
    if (new Set(texts).size === texts.length) return texts
  }
  return labels.map((_, index) => `#${index + 1}`)
}
