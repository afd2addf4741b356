/** The search agrees with trying every order, also for the negated reads that model a refused compare-and-set. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Search from "../../../../src/harness/checker/linearizable/Search.ts"

const hasOrder = (steps: ReadonlyArray<Search.RegisterStep>, value: string): boolean =>
  steps.every(({ isDefinite }) => !isDefinite) ||
  steps.some((step) => {
    const rest = steps.filter((other) => other !== step)
    if (rest.some(({ end }) => end < step.begin)) return false
    if (step.isNegated === true) return step.from !== value && hasOrder(rest, value)
    return (step.from === undefined || step.from === value) && hasOrder(rest, step.to)
  })

const drawStep = Effect.gen(function* () {
  const draw = (below: number) => Effect.map(Random.next, (share) => Math.floor(share * below))
  const [kind, begin, length] = [yield* draw(5), yield* draw(12), yield* draw(6)]
  const [from, to] = [String(yield* draw(3)), String(yield* draw(3))]
  const definite = { begin, end: begin + length, isDefinite: true }
  const steps: ReadonlyArray<Search.RegisterStep> = [
    { ...definite, from: undefined, to },
    { ...definite, from, to },
    { ...definite, from, to: from, isNegated: true },
    { ...definite, from, to: from, isNegated: true },
    { from: undefined, to, begin, end: Infinity, isDefinite: false }
  ]
  return steps[kind] ?? assert.fail()
})

it.effect("both searches find a linearization exactly if there is one", () =>
  Effect.gen(function* () {
    const answers = new Set<boolean>()
    for (let left = 3000; left > 0; left--) {
      const steps = yield* Effect.replicateEffect(drawStep, 6)
      const expected = hasOrder(steps, "0")
      const found = [
        Search.findsLinearization(steps, "0", { left: 1e6 }),
        Search.findNonlinearizable(steps, ["0"], { left: 1e6 }) === undefined
      ]
      assert.deepStrictEqual(found, [expected, expected], JSON.stringify(steps))
      answers.add(expected)
    }
    assert.strictEqual(answers.size, 2)
  }).pipe(Random.withSeed(1))
)
