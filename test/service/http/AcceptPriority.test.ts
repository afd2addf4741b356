/** The scheduler of `serve`, on an event loop whose turns and time the tests drive. */
import { assert, it } from "@effect/vitest"
import { make, maxHoldMs } from "../../../src/service/http/AcceptPriority.ts"

const makeLoop = () => {
  const immediates = new Set<() => void>()
  const clock = { nowMs: 0, reads: 0 }
  const inbox = { hasBacklog: false }
  const { onAccept, scheduler } = make(
    {
      nowMs: () => (clock.reads++, clock.nowMs),
      setImmediate: (callback) => (immediates.add(callback), () => immediates.delete(callback))
    },
    () => inbox.hasBacklog
  )
  const schedule = (task: () => void) => scheduler.makeDispatcher().scheduleTask(task, 0)
  const turn = () => Array.from(immediates).forEach((callback) => immediates.delete(callback) && callback())
  const acceptingTurn = (durationMs = 1) => {
    onAccept()
    clock.nowMs += durationMs
    turn()
  }
  /** Schedules a task, and accepts a connection in every turn until the task has run. Returns how long it waited. */
  const waitInFloodMs = (taskMs = 0) => {
    const startMs = clock.nowMs
    const task = { hasRun: false }
    schedule(() => {
      task.hasRun = true
      clock.nowMs += taskMs
    })
    while (!task.hasRun) {
      if (clock.nowMs - startMs > 10_000) assert.fail("the task starves")
      acceptingTurn()
    }
    return clock.nowMs - startMs - taskMs
  }
  return { acceptingTurn, clock, immediates, inbox, schedule, scheduler, turn, waitInFloodMs }
}

it("without connections, a task takes one immediate, and no reading of the clock", () => {
  const { clock, immediates, schedule, turn } = makeLoop()
  const ran = new Array<number>()
  const reads = clock.reads
  schedule(() => ran.push(1))
  assert.strictEqual(immediates.size, 1)
  turn()
  assert.deepStrictEqual([ran, immediates.size, clock.reads], [[1], 0, reads])
})

it("tasks wait until a turn accepts no connection, then run in order, and the event loop goes idle", () => {
  const { acceptingTurn, immediates, schedule, turn } = makeLoop()
  const ran: Array<number> = []
  for (const index of [1, 2, 3]) {
    schedule(() => ran.push(index))
    acceptingTurn()
  }
  assert.isEmpty(ran)
  schedule(() => ran.push(4))
  turn()
  assert.deepStrictEqual(ran, [1, 2, 3, 4])
  assert.isEmpty(immediates)
})

it("a hold is limited, however long the node was idle before it", () => {
  const { clock, waitInFloodMs } = makeLoop()
  clock.nowMs += 3_600_000
  assert.strictEqual(waitInFloodMs(), maxHoldMs)
})

it.each([0.5, 5, 30])("in a flood, tasks of %d ms get a quarter of the time, and connections the rest", (taskMs) => {
  const { clock, waitInFloodMs } = makeLoop()
  let tasks = 0
  for (; clock.nowMs < 20_000; tasks++) waitInFloodMs(taskMs)
  assert.closeTo((tasks * taskMs) / clock.nowMs, 0.25, 0.01)
})

it("if a flood fills the turns by itself, occasional tasks run in their first turn", () => {
  const { acceptingTurn, waitInFloodMs } = makeLoop()
  for (let turns = 0; turns < 1000; turns++) acceptingTurn()
  assert.deepStrictEqual([waitInFloodMs(2), waitInFloodMs(2), waitInFloodMs(2)], [1, 1, 1])
})

it("holds work again soon after the process was paused in a hold", () => {
  const { acceptingTurn, clock, waitInFloodMs } = makeLoop()
  acceptingTurn(60_000)
  clock.nowMs += maxHoldMs
  assert.strictEqual(waitInFloodMs(), maxHoldMs)
})

it("a backlog of messages ends a hold with its turn, and holds work again once the backlog is gone", () => {
  const { acceptingTurn, clock, inbox, schedule, waitInFloodMs } = makeLoop()
  const ran: Array<number> = []
  schedule(() => ran.push(1))
  acceptingTurn()
  assert.isEmpty(ran)
  inbox.hasBacklog = true
  acceptingTurn()
  assert.deepStrictEqual(ran, [1])
  assert.deepStrictEqual([waitInFloodMs(5), waitInFloodMs(5), waitInFloodMs(5)], [1, 1, 1])
  inbox.hasBacklog = false
  clock.nowMs += maxHoldMs
  assert.strictEqual(waitInFloodMs(), maxHoldMs)
})

it("a flush runs a held task at once, and the next task of its fiber keeps its place in the order", () => {
  const { acceptingTurn, schedule, scheduler, turn } = makeLoop()
  const dispatcher = scheduler.makeDispatcher()
  const ran = new Array<number>()
  dispatcher.scheduleTask(() => ran.push(1), 0)
  acceptingTurn()
  dispatcher.flush()
  assert.deepStrictEqual(ran, [1])
  schedule(() => ran.push(2))
  dispatcher.scheduleTask(() => ran.push(3), 0)
  turn()
  assert.deepStrictEqual(ran, [1, 2, 3])
})
