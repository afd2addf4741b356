/**
 * Stutter: nodes pause again and again, like an application that blocks its event loop.
 */
import * as Schema from "effect/Schema"
import { number } from "../../node/text/Words.ts"
import { type Descriptor, formatNodes, invalidDurationReason, type TypeOf } from "./Descriptor.ts"
import * as Impact from "./Impact.ts"
import { type Undo, undoAll } from "./Injector.ts"
import { type Draw, logUniformInt, sampleTargets } from "./Sampling.ts"

export const Stutter = Schema.TaggedStruct("Stutter", {
  nodes: Schema.Array(Schema.String),
  /** How many ms each pause lasts. The first begins with the fault. */
  pause: Schema.Finite,
  /** For how many ms the nodes run between two pauses. */
  run: Schema.Finite
})
export type Stutter = TypeOf<typeof Stutter>

export const descriptor = ({ nodes, pause: pauseMs, run: runMs }: Stutter): Descriptor => ({
  name: "stutter",
  detail: `${formatNodes(nodes)} paused for ${number(pauseMs)} ms of every ${number(pauseMs + runMs)}`,
  impact: Impact.ofNodes(nodes, "paused again and again"),
  nodes,
  invalidReason: invalidDurationReason("pause", pauseMs) ?? invalidDurationReason("run", runMs),
  inflict: ({ pause, time }) => {
    let resume: Undo | undefined
    let isOver = false
    const toggle = (): void => {
      if (isOver) return
      resume = resume === undefined ? undoAll(nodes.map(pause)) : void resume()
      time.after(resume === undefined ? runMs : pauseMs, toggle)
    }
    toggle()
    return () => {
      isOver = true
      resume?.()
    }
  }
})

export const draw: Draw<Stutter> = (random, nodes) =>
  Stutter.make({
    nodes: sampleTargets(random, nodes),
    pause: logUniformInt(random, 2000, 6000),
    run: logUniformInt(random, 1000, 5000)
  })
