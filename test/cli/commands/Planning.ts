/** Runs the `plan` command. */
import { run } from "../CommandLine.ts"

export const plan = (flags: string) => run(["plan", ...flags.split(" ")])

/** Flags for a small cluster on a slow network. */
export const slow = "--node-count 5 --rate 50 --latency 300 --time-limit 5"
