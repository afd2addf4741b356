/**
 * The variants of a comparison: every combination of the values of some parameters.
 */
import * as Arr from "effect/Array"

/** Something that a comparison varies, such as a flag, with its values as the user wrote them. */
export interface Parameter {
  readonly name: string
  readonly values: ReadonlyArray<string>
}

/**
 * One value for each parameter of a comparison, as in `{ fanout: 3, profile: "fast" }`. The values of a parameter are
 * numbers if all of them are written as distinct numbers.
 *
 * @category models
 * @since 0.11.0
 */
export type Variant = Readonly<Record<string, string | number>>

/** A variant, with its values as they were written: the version `1.10` must not reach a node as `1.1`. */
export interface Combination {
  readonly variant: Variant
  readonly texts: ReadonlyMap<string, string>
}

const isNumeral = (text: string): boolean =>
  /^-?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) && Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER

const isNumeric = (values: ReadonlyArray<string>): boolean =>
  values.every(isNumeral) && new Set(values.map(Number)).size === values.length

/** All combinations of the parameters' values. The last parameter changes fastest. */
export const grid = (parameters: ReadonlyArray<Parameter>): ReadonlyArray<Combination> =>
  parameters.reduce<ReadonlyArray<Combination>>(
    (combinations, { name, values }) => {
      const valueOf = isNumeric(values) ? Number : String
      return Arr.cartesianWith(combinations, values, ({ texts, variant }, text) => ({
        variant: { ...variant, [name]: valueOf(text) },
        texts: new Map(texts).set(name, text)
      }))
    },
    [{ variant: {}, texts: new Map() }]
  )

/** Names a variant, as in `fanout=3 profile=fast`. */
export const format = (variant: Variant): string =>
  Object.entries(variant)
    .map(([name, value]) => `${name}=${value}`)
    .join(" ")

/** Begins a message about a variant, as in `fanout=3: `. Empty if nothing varies. */
export const prefix = (variant: Variant): string => (Object.keys(variant).length === 0 ? "" : `${format(variant)}: `)

/** The parameter whose values are the names of some alternatives, such as layers. Numbers come in numeric order. */
export const named = (name: string, alternatives: object): Parameter => {
  // An object lists its integer keys first, so `{ 0.5: a, 1: b }` does not keep the order in which it was written.
  const values = Object.keys(alternatives)
  return { name, values: isNumeric(values) ? values.toSorted((a, b) => Number(a) - Number(b)) : values }
}
