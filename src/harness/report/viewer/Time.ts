/**
 * Times, which recordings have in µs, as people read them.
 */
import { number } from "../../../text/Words.ts"

/** A time in ms. */
export const ms = (time: number): string => `${number(time / 1000)} ms`

/** A time in s, with as many decimals as tell it from another one that is so far away. */
export const seconds = (time: number, apart = 100_000): string =>
  `${number(time / 1e6, Math.min(6, Math.max(0, 6 - Math.floor(Math.log10(apart)))))} s`

/** How long something takes. */
export const duration = (time: number): string => (time < 1e6 ? ms(time) : seconds(time))
