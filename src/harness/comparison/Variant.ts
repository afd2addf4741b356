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

const isNumeric = ({ values }: Parameter): boolean =>
  values.every(isNumeral) && new Set(values.map(Number)).size === values.length

/** All combinations of the parameters' values. The last parameter changes fastest. */
export const grid = (parameters: ReadonlyArray<Parameter>): ReadonlyArray<Combination> =>
  parameters.reduce<ReadonlyArray<Combination>>(
    (combinations, parameter) => {
      const { name, values } = parameter
      const valueOf = isNumeric(parameter) ? Number : String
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
