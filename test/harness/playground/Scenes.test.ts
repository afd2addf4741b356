/**
 * Each scene of the playground behaves as its description says.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { simulate } from "../../../src/harness/playground/Engine.ts"
import { scenes } from "../../../src/harness/playground/Scenes.ts"
import { type Recording, unpack } from "../../../src/harness/report/recording/Recording.ts"
import { assertMentions } from "../../Mentions.ts"

const runScene = Effect.fnUntraced(function* (title: string, more: ReadonlyArray<string> = []) {
  const { flags = {}, script = [] } = scenes.find((scene) => scene.title === title) ?? {}
  const { columns, headline } = yield* simulate({ flags, script: [...script, ...more] }, () => Effect.void)
  return { headline, recording: unpack(columns) }
})

/** The deliveries of a value, with times in ms. */
const learned = ({ messages, names, types, values }: Recording, value = 0) =>
  (values[value]?.deliveries ?? []).map((delivery) => {
    const { ended = 0, from = -1, to = -1, type = -1 } = messages[delivery] ?? {}
    return { node: names[to], from: names[from], at: Math.round(ended / 1000), type: types[type] }
  })

describe("the scenes of the playground", () => {
  it.effect("in the first scene, forwarding misses some nodes, and the next gossip round reaches them", () =>
    Effect.gen(function* () {
      const { headline, recording } = yield* runScene("Word gets around")
      const all = learned(recording)
      const first = all.filter(({ from }) => from === "n0")
      assert.lengthOf(first, 2)
      const late = all.filter(({ at }) => at > 1000)
      assert.isNotEmpty(late)
      assert.lengthOf(new Set(late.map(({ from }) => from)), 1)
      assert.lengthOf(all, 12)
      assertMentions(headline, "Every node", "within")
    })
  )

  it.effect("adding a crash to a scene does not change the run before it", () =>
    Effect.gen(function* () {
      const before = ({ messages }: Recording) =>
        messages.flatMap(({ from, sent, to, type }) => (sent < 1_900_000 ? [[sent, from, to, type]] : []))
      for (const { title } of scenes) {
        const { recording: untouched } = yield* runScene(title)
        const { recording: touched } = yield* runScene(title, ["1900 crash n2"])
        assert.isAbove(before(untouched).length, 5)
        assert.deepStrictEqual(before(touched), before(untouched))
      }
    })
  )

  it.effect(
    "in the scene of a partition, a node that was cut off gets what it lacks once it is back, and so do the others",
    () =>
      Effect.gen(function* () {
        const { headline, recording } = yield* runScene("Cut off, and back")
        const [here = [], there = []] = recording.values.map((_, value) => learned(recording, value))
        assert.deepStrictEqual(
          here.map(({ at, node }) => [node, at > 5000]).toSorted(),
          [0, 1, 2, 3, 4].map((node) => [`n${node}`, node !== 4])
        )
        assert.deepStrictEqual(
          there.flatMap(({ at, node }) => (at > 5000 ? [node] : [])),
          ["n4"]
        )
        assertMentions(headline, "n4", "cut off", "4.0 s", "Every node")
      })
  )

  it.effect(
    "in the scene of a crash, a round's coordinator crashes with the values, and later rounds deliver them",
    () =>
      Effect.gen(function* () {
        const { headline, recording } = yield* runScene("The host dies")
        for (const value of recording.values.keys()) {
          const [, host, ...others] = learned(recording, value)
          assert.deepInclude(host, { node: "n0" })
          assert.isBelow(host?.at ?? Infinity, 560)
          for (const { at } of others) assert.isAbove(at, 1000)
          assert.include(
            others.map(({ from }) => from),
            "n6"
          )
        }
        assertMentions(headline, "n0", "down", "2.4 s", "Every node")

        // The experiment that the scene suggests.
        const { recording: again } = yield* runScene("The host dies", ["1480 crash n6"])
        const nodes = learned(again).map(({ at, node }) => (at > 1480 ? node : undefined))
        assert.includeMembers(nodes, ["n2", "n3", "n4", "n5", "n7"])
      })
  )
})
