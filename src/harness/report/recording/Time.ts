/**
 * Converts and formats the times of a recording, which are in µs.
 */
import { number } from "../../../node/text/Words.ts"

/** Converts a time of the history, which is in ms. */
export const micros = (timeMs: number): number => Math.round(1000 * timeMs)

/** Formats a time in ms. */
export const ms = (time: number): string => `${number(time / 1000)} ms`

/** Formats a time in s, with enough decimals to distinguish times that are `apart` µs from each other. */
export const seconds = (time: number, apart = 100_000): string =>
  `${number(time / 1e6, Math.min(6, Math.max(0, 6 - Math.floor(Math.log10(apart)))))} s`

/** Formats a duration: in ms below one second, otherwise in s. */
export const duration = (time: number): string => (time < 1e6 ? ms(time) : seconds(time))
