/**
 * Failing runs in which one request has caused any number of messages.
 */
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../src/harness/history/History.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { lost, Script } from "./evidence/Script.ts"

type Step = (script: Script, at: number, index: number) => unknown

/** The request lasts from 10 ms to 700 ms, and the steps are spread over that time. */
const during = (script: Script, size: number, step: Step): Script => {
  for (let index = 0; index < size; index++) step(script, 11 + (680 * index) / size, index)
  return script
}

const ofBroadcast = (name: string, step: Step) => ({
  name,
  make: (size: number): History => {
    const script = new Script().ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [10, 700])
    for (const node of ["n0", "n1", "n2"])
      script.ask(node, { type: "read" }, { type: "read_ok", messages: [] }, [900, 901])
    return during(script, size, step).history()
  },
  assess: (history: History): Report.Report<Scenario.Scenario> =>
    Report.assessBroadcast(Scenario.defaults, broadcast, history as History<Report.BroadcastOperation>)
})

/** The sum is wrong, or with `isAnswered` false, the addition times out. */
const ofCounter = (name: string, isAnswered: boolean, step: Step) => ({
  name,
  make: (size: number): History => {
    const script = new Script().ask(
      "n0",
      { type: "add", delta: 1 },
      isAnswered ? { type: "add_ok" } : undefined,
      [10, 700]
    )
    for (const node of ["n0", "n1", "n2"])
      script.ask(node, { type: "read" }, { type: "read_ok", value: -5 }, [900, 901])
    return during(script, size, step).history()
  },
  assess: (history: History): Report.Report<Scenario.Scenario> =>
    Report.assess(Scenario.defaults, gCounter, history as never)
})

const tell = { type: "tell", message: 7 }

export const storms = [
  ofBroadcast("copies of a value", (script, at) => script.send("n0", "n1", tell, at)),
  ofBroadcast("calls that are never answered", (script, at, msg_id) =>
    script.send("n0", "n1", { ...tell, msg_id }, at).send("n1", "n0", { ...tell, msg_id }, at)
  ),
  ofBroadcast("dropped retries", (script, at, msg_id) =>
    script.send("n0", msg_id % 2 === 0 ? "n1" : "n2", { ...tell, msg_id }, at, lost(at))
  ),
  ofBroadcast("errors", (script, at) => script.call("n0", "n1", tell, { type: "error", code: 11 }, at)),
  ofCounter("writes of one addition", true, (script, at, value) =>
    script.call(
      "n0",
      "lin-kv",
      { type: "write", key: "sum", value: value === 0 ? 1 : -value },
      { type: "write_ok" },
      at
    )
  ),
  ofCounter("stale reads and their retries", false, (script, at, value) =>
    script
      .call("n0", "seq-kv", { type: "read", key: "sum" }, { type: "read_ok", value: -1 }, at)
      .call("n0", "seq-kv", { type: "cas", key: "sum", to: value }, { type: "cas_ok" }, at)
  ),
  ofCounter("requests to a service that never answers", false, (script, at, msg_id) =>
    script.send("n0", "lin-kv", { type: "scan", msg_id }, at)
  )
] as const
