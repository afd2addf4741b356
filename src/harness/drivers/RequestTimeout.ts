/**
 * How long clients wait for a reply: as long as the scenario says, or else as long as those of the workload do with Maelstrom.
 */
import type { Operation } from "../history/History.ts"
import type { Workload } from "../workload/Workload.ts"
import { defaults, type Scenario } from "./Scenario.ts"

/** The settings of a world for this workload. */
export const settle = <Settings extends Pick<Scenario, "latency" | "request_timeout">, Op extends Operation>(
  settings: Settings,
  { timeout }: Pick<Workload<Op>, "timeout">
): Settings =>
  timeout === undefined || settings.request_timeout !== defaults.request_timeout
    ? settings
    : { ...settings, request_timeout: timeout(settings.latency) }
