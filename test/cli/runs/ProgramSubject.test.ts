import { assert, it } from "@effect/vitest"
import * as ProgramSubject from "../../../src/cli/runs/ProgramSubject.ts"

const program = { bin: "./node", file: "/node", args: [], launch: undefined, speaksLockstep: false }

it.each([1, 4, 7, 10])(
  "if a failure recurred in %i of 10 replays, the printed --tries reproduces it with a probability of 0.99",
  (failed) => {
    const command = ProgramSubject.make(program, { workload: "echo", options: {} }).replayCommand("script.json", {
      failed,
      of: 10
    })
    const tries = Number(/--tries (\d+)/.exec(command)?.[1])
    assert.isAtLeast(1 - (1 - failed / 10) ** tries, 0.99)
    assert.isTrue(tries > 1 && tries <= 50 / failed, command)
  }
)
