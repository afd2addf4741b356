/**
 * Nodes that count the seconds, for tests that look at their states.
 */
import * as Layer from "effect/Layer"
import * as Echo from "../../../docs/examples/echo.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"

type Hooks = Partial<
  Pick<Component.Component<number, never, never>, "clusterViolations" | "describe" | "due" | "name" | "violations">
>

/** A component whose state is the number of seconds since its node woke, up to 8. */
export const counting = (hooks: Hooks) => {
  const messages = Message.union(Message.body(hooks.name ?? "counting", {}))
  return Component.layer({
    name: "counting",
    requests: messages,
    sends: messages,
    initial: 0,
    due: (count, awake) => (count < 8 ? awake + 1000 * (count + 1) : undefined),
    step: (count: number, { _tag }) => [_tag === "Tick" ? count + 1 : count, []],
    ...hooks
  })
}

/** Simulates three nodes with these components. Clients send `echo` for 4 s. */
export const simulateCounting = (parts: ReturnType<typeof counting>, scenario: Partial<Scenario.Scenario> = {}) =>
  Simulation.simulate({
    scenario: { ...Scenario.defaults, node_count: 3, rate: 50, time_limit: 4000, ...scenario },
    parts: Layer.merge(parts, Echo.parts),
    workload: echo
  })
