/** CLOCK_MONOTONIC in ms. Unlike `performance.now`, it has one origin in all processes of a machine. */
export const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6
