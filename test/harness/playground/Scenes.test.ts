/**
 * The scenes of the playground: what their texts say happens.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { simulate } from "../../../src/harness/playground/Engine.ts"
import { scenes } from "../../../src/harness/playground/Scenes.ts"
import { type Recording, unpack } from "../../../src/harness/report/recording/Recording.ts"

const shown = Effect.fnUntraced(function* (place: number, more: ReadonlyArray<string> = []) {
  const { flags = {}, script = [] } = scenes[place] ?? {}
  const { columns, gist } = yield* simulate({ flags, script: [...script, ...more] }, () => Effect.void)
  return { gist, recording: unpack(columns) }
})

/** Which nodes know the first value when, in ms. */
const learned = ({ messages, names, types, values }: Recording, value = 0) =>
  (values[value]?.lessons ?? []).map((lesson) => {
    const { ended = 0, from = -1, to = -1, type = -1 } = messages[lesson] ?? {}
    return { node: names[to], from: names[from], at: Math.round(ended / 1000), type: types[type] }
  })

describe("the scenes of the playground", () => {
  it.effect("in the first scene, forwarding misses some nodes, and the next meeting reaches them", () =>
    Effect.gen(function* () {
      const { gist, recording } = yield* shown(0)
      const all = learned(recording)
      const first = all.filter(({ from }) => from === "n0")
      assert.lengthOf(first, 2)
      const late = all.filter(({ at }) => at > 1000)
      assert.isNotEmpty(late)
      assert.lengthOf(new Set(late.map(({ from }) => from)), 1)
      assert.lengthOf(all, 12)
      assert.match(gist, /^Every node had every value within /)
    })
  )

  it.effect("whoever lets a node crash in a scene does not change what was before", () =>
    Effect.gen(function* () {
      const before = ({ messages }: Recording) =>
        messages.flatMap(({ from, sent, to, type }) => (sent < 1_900_000 ? [[sent, from, to, type]] : []))
      for (const place of scenes.keys()) {
        const { recording: untouched } = yield* shown(place)
        const { recording: touched } = yield* shown(place, ["1900 crash n2"])
        assert.isAbove(before(untouched).length, 5)
        assert.deepStrictEqual(before(touched), before(untouched))
      }
    })
  )

  it.effect(
    "in the second scene, a node that was cut off gets what it lacks once it is back, and so do the others",
    () =>
      Effect.gen(function* () {
        const { gist, recording } = yield* shown(1)
        const [here = [], there = []] = recording.values.map((_, value) => learned(recording, value))
        assert.deepStrictEqual(
          here.map(({ at, node }) => [node, at > 5000]).toSorted(),
          [0, 1, 2, 3, 4].map((node) => [`n${node}`, node !== 4])
        )
        assert.deepStrictEqual(
          there.flatMap(({ at, node }) => (at > 5000 ? [node] : [])),
          ["n4"]
        )
        assert.match(gist, /^n4 was cut off for 4\.0 s\. Every node had everything /)
      })
  )

  it.effect("in the third scene, the host hears the news and dies, and hosts of later meetings tell everybody", () =>
    Effect.gen(function* () {
      const { gist, recording } = yield* shown(2)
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
      assert.match(gist, /^n0 was down for 2\.4 s\. Every node had everything /)

      // What the scene asks to try.
      const { recording: again } = yield* shown(2, ["1480 crash n6"])
      const nodes = learned(again).map(({ at, node }) => (at > 1480 ? node : undefined))
      assert.includeMembers(nodes, ["n2", "n3", "n4", "n5", "n7"])
    })
  )
})
