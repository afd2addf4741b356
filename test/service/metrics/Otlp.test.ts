/** The export of metrics to a mock collector on loopback. */
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { assert, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Metric from "effect/Metric"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Scope from "effect/Scope"
import * as TestClock from "effect/testing/TestClock"
import * as Otlp from "../../../src/service/metrics/Otlp.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLogFrom } from "../../node/runtime/Levels.ts"
import { load } from "./OtelVariables.ts"
import { encodeStatus } from "./OtlpSchema.ts"

/** The status 0 stands for no answer at all. */
type Answer = readonly [status: number, body?: string | Buffer, retryAfter?: string]

type Points = { dataPoints: ReadonlyArray<Record<string, unknown>> }

/** An export, and when it arrived. Of an export in protobuf, only the time is known. */
interface Post {
  atMs: number
  resource: { attributes: ReadonlyArray<{ key: string; value: { stringValue?: string } }> }
  scopeMetrics: ReadonlyArray<{ metrics: ReadonlyArray<{ name: string; histogram?: Points; sum?: Points }> }>
}

const requests = Metric.counter("requests", { incremental: true })
const latency = Metric.histogram("latency_seconds", { boundaries: [1] })

/** An exporter with an interval of 10 s in virtual time. Its collector gives these answers, and then 200. */
const start = Effect.fnUntraced(function* (answers: Array<Answer> = [], env: Record<string, string> = {}) {
  const posts = yield* Queue.unbounded<Post>()
  const clock = yield* Effect.clockWith(Effect.succeed)
  const collector = createServer(async (request, response) => {
    const text = Buffer.concat(await request.toArray()).toString()
    const type = request.headers["content-type"]
    const [data] = type === "application/json" ? JSON.parse(text).resourceMetrics : []
    assert.deepStrictEqual(
      [request.url, request.headers.authorization],
      ["/v1/metrics", `Basic ${btoa("user:password")}`]
    )
    const [status, body = "", retryAfter] = answers.shift() ?? [200]
    if (status !== 0)
      response.writeHead(status, { "content-type": type, ...(retryAfter && { "retry-after": retryAfter }) }).end(body)
    else request.socket.on("close", () => log.push("the unanswered connection is closed"))
    Queue.offerUnsafe(posts, { ...data, atMs: clock.currentTimeMillisUnsafe() })
  })
  yield* Effect.callback<void>((resume) => void collector.listen(0, "127.0.0.1", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => collector.close()))
  const { config } = yield* load({
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://user:password@127.0.0.1:${(collector.address() as AddressInfo).port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: "http/json",
    OTEL_METRIC_EXPORT_INTERVAL: "10000",
    OTEL_EXPORTER_OTLP_TIMEOUT: "0",
    OTEL_METRIC_EXPORT_TIMEOUT: "0",
    ...env
  })
  const registry = new Map() as Metric.MetricRegistry
  const log = new Array<string>()
  const measure = Effect.provideService(Metric.MetricRegistry, registry)
  yield* measure(Effect.andThen(Metric.update(requests, 3), Metric.value(latency)))
  const scope = yield* Scope.fork(yield* Effect.scope)
  yield* Otlp.start(config ?? assert.fail(), registry, "shop").pipe(
    Scope.provide(scope),
    Effect.provide(layerLogFrom("Warn", log))
  )
  /** Lets virtual time pass in steps of `stepMs`, with real I/O in between, until `holds`. */
  const until = (holds: () => boolean, stepMs: number) =>
    Effect.repeat(Effect.andThen(TestClock.adjust(stepMs), TestClock.withLive(Effect.sleep(1))), { until: holds })
  const next = Effect.andThen(
    until(() => Queue.sizeUnsafe(posts) > 0, 250),
    Queue.take(posts)
  )
  return {
    log,
    measure,
    next,
    awaitLines: (count: number) => until(() => log.length >= count, 0),
    last: Effect.andThen(Scope.close(scope, Exit.void), Queue.take(posts))
  }
})

const pointOf = ({ scopeMetrics }: Post, name: string) => {
  const { histogram, sum } = scopeMetrics[0]?.metrics.find((metric) => metric.name === name) ?? {}
  return (histogram ?? sum)?.dataPoints[0] ?? assert.fail(`${name} is not exported`)
}

const attributeOf = ({ resource }: Post, name: string) =>
  resource.attributes.find(({ key }) => key === name)?.value.stringValue

it.effect("two exporters with the same names have different identities, unless the user sets one", () =>
  Effect.gen(function* () {
    const idOf = (env?: Record<string, string>) =>
      Effect.flatMap(start([], env), ({ last }) => Effect.map(last, (post) => attributeOf(post, "service.instance.id")))
    assert.notStrictEqual(yield* idOf(), yield* idOf())
    assert.strictEqual(yield* idOf({ OTEL_RESOURCE_ATTRIBUTES: "service.instance.id=pod-7" }), "pod-7")
  })
)

it.effect("a histogram has a minimum and a maximum only once it has an observation", () =>
  Effect.gen(function* () {
    const { last, measure, next } = yield* start()
    assert.doesNotHaveAnyKeys(pointOf(yield* next, "latency_seconds"), ["min", "max"])
    yield* measure(Metric.update(latency, 0.5))
    assert.include(pointOf(yield* last, "latency_seconds"), { count: 1, min: 0.5, max: 0.5 })
  })
)

const delta = { OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: "delta" }

it.effect.each([400, 500])("an export that gets %i is dropped, and the next interval is exported", (status) =>
  Effect.gen(function* () {
    const { awaitLines, log, next } = yield* start([[status]], delta)
    const refused = yield* next
    const following = yield* next
    assert.isAtLeast(following.atMs - refused.atMs, 10_000)
    assert.isBelow(following.atMs - refused.atMs, 60_000)
    assert.strictEqual(pointOf(following, "requests")["asDouble"], 0)
    yield* awaitLines(2)
    assertEachMentions(log, ["cannot be exported", `${status}`], ["exported", "again"])
  })
)

const protobuf = { OTEL_EXPORTER_OTLP_PROTOCOL: "http/protobuf" }

it.effect.each<{ what: string; body: string | Buffer; env?: Record<string, string>; ending: string }>([
  { what: "a Status in JSON", body: '{"code":3,"message":"too old"}', ending: '400: "too old")' },
  { what: "a Status in protobuf", body: encodeStatus("too old"), env: protobuf, ending: '400: "too old")' },
  { what: "plain text", body: "too old\n", ending: '400: "too old")' },
  { what: "text that is declared as protobuf", body: "old", env: protobuf, ending: '400: "old")' },
  { what: "other JSON", body: '{"message":7}', ending: '400: "{"message":7}")' },
  { what: "control characters", body: "a\nWARN \u001b[2J", ending: String.raw`400: "a\nWARN \u001b[2J")` },
  { what: "a long text", body: `${"x".repeat(1_000_000)}end`, ending: 'xend")' },
  { what: "nothing", body: "", ending: "400)" },
  { what: "more than 4 MiB", body: "x".repeat(5_000_000), ending: "400)" }
])("the reason for a 400 is logged in one short line, if the body is $what", ({ body, ending, env }) =>
  Effect.gen(function* () {
    const { awaitLines, log } = yield* start([[400, body]], env)
    yield* TestClock.adjust("10 seconds")
    yield* awaitLines(1)
    const [line = ""] = log
    assert.isTrue(line.endsWith(ending), line)
    assert.isBelow(line.length, 400)
  })
)

/** The delays before the three retries of an export, if every random number is `random`. */
const retryDelaysMs = Effect.fnUntraced(function* (random: number, retryAfter?: string) {
  const clock = yield* Clock.Clock
  const sleepsMs: Array<number> = []
  const sleep = (duration: Duration.Duration) => {
    sleepsMs.push(Duration.toMillis(duration))
    return clock.sleep(duration)
  }
  const { next } = yield* start(Array.from({ length: 3 }, () => [503, "", retryAfter ?? ""])).pipe(
    Effect.provideService(Clock.Clock, { ...clock, sleep }),
    Effect.provideService(Random.Random, { nextDoubleUnsafe: () => random, nextIntUnsafe: () => 0 })
  )
  yield* Effect.replicateEffect(next, 4)
  // The other sleeps are the interval and the timeout.
  return sleepsMs.filter((ms) => ms < 10_000)
}, Effect.scoped)

it.effect("a retry waits for its backoff or for Retry-After, and then for a random part of its backoff", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual(yield* retryDelaysMs(0), [500, 1000, 2000])
    assert.deepStrictEqual(yield* retryDelaysMs(0.5), [625, 1250, 2500])
    assert.deepStrictEqual(yield* retryDelaysMs(0.5, "3"), [3125, 3250, 3500])
  })
)

/** The answers to all attempts of one export: a proxy's, whose collector is down. */
const outage = (): Array<Answer> => [[502], [503], [502], [503]]

it.effect("deltas that get 503 are sent again unchanged, in the retries and before the next export", () =>
  Effect.gen(function* () {
    const { next } = yield* start(outage(), delta)
    const attempts = yield* Effect.replicateEffect(next, outage().length)
    const following = yield* next
    assert.isBelow((attempts.at(-1)?.atMs ?? Infinity) - (attempts[0]?.atMs ?? 0), 10_000)
    assert.isAtLeast(following.atMs - (attempts.at(-1)?.atMs ?? 0), 10_000)
    assert.isBelow(following.atMs - (attempts.at(-1)?.atMs ?? 0), 60_000)
    const point = pointOf(following, "requests")
    assert.strictEqual(point["asDouble"], 3)
    for (const attempt of attempts) assert.deepStrictEqual(pointOf(attempt, "requests"), point)
    assert.include(pointOf(yield* next, "requests"), { asDouble: 0, startTimeUnixNano: point["timeUnixNano"] })
  })
)

it.effect("a Retry-After beyond the timeout delays the next export", () =>
  Effect.gen(function* () {
    const { awaitLines, next } = yield* start([[429, "", "3700"]], { OTEL_EXPORTER_OTLP_TIMEOUT: "3600000" })
    const refused = yield* Effect.tap(next, awaitLines(1))
    yield* TestClock.adjust("1 hour")
    assert.isAtLeast((yield* next).atMs - refused.atMs, 3_700_000)
  })
)

it.effect("a failed attempt is logged at once, and a shutdown during its backoff exports its deltas", () =>
  Effect.gen(function* () {
    const { awaitLines, last, log, next } = yield* start([[503, "", "600"]], delta)
    yield* Effect.andThen(next, awaitLines(1))
    assertEachMentions(log, ["cannot be exported", "503"])
    assert.strictEqual(pointOf(yield* last, "requests")["asDouble"], 3)
  })
)

it.effect("an outage is logged once for each reason, however the reasons alternate, and the next outage anew", () =>
  Effect.gen(function* () {
    const answers: Array<Answer> = [...outage(), [401], ...outage(), [401], [200], [401], [200]]
    const count = answers.length
    const { awaitLines, log, next } = yield* start(answers)
    yield* Effect.andThen(Effect.replicateEffect(next, count), awaitLines(6))
    assertEachMentions(log, ["cannot be exported", "502"], ["503"], ["401"], ["again"], ["401"], ["again"])
  })
)

it.effect("at the timeout, an export is given up and its connection closed, and the next export repeats it", () =>
  Effect.gen(function* () {
    const { awaitLines, log, next } = yield* start([[0]], { ...delta, OTEL_EXPORTER_OTLP_TIMEOUT: "3600000" })
    const unanswered = pointOf(yield* next, "requests")
    yield* Effect.andThen(TestClock.adjust("1 hour"), awaitLines(2))
    assertEachMentions(log.slice(0, 2), ["no answer", "3600000 ms"], ["closed"])
    assert.strictEqual(unanswered["asDouble"], 3)
    assert.deepStrictEqual(pointOf(yield* next, "requests"), unanswered)
  })
)

it.effect("the export at a shutdown does not repeat the deltas of an export that still waits for its answer", () =>
  Effect.gen(function* () {
    const { last, measure, next } = yield* start([[0]], delta)
    yield* measure(Effect.forEach([0.5, 2], (seconds) => Metric.update(latency, seconds)))
    const unanswered = yield* next
    yield* measure(Effect.andThen(Metric.update(requests, 1), Metric.update(latency, 4)))
    const final = yield* last
    assert.include(pointOf(unanswered, "requests"), { asDouble: 3 })
    assert.deepInclude(pointOf(unanswered, "latency_seconds"), { count: 2, sum: 2.5, bucketCounts: [1, 1] })
    const startTimeUnixNano = pointOf(unanswered, "requests")["timeUnixNano"]
    assert.include(pointOf(final, "requests"), { asDouble: 1, startTimeUnixNano })
    assert.deepInclude(pointOf(final, "latency_seconds"), {
      count: 1,
      sum: 4,
      bucketCounts: [0, 1],
      explicitBounds: [1]
    })
    assert.doesNotHaveAnyKeys(pointOf(final, "latency_seconds"), ["min", "max"])
  })
)

it.effect("the series of one name are one metric, and each has its own deltas", () =>
  Effect.gen(function* () {
    const { last, measure, next } = yield* start([], delta)
    const puts = Metric.withAttributes(requests, { method: "PUT" })
    yield* Effect.andThen(measure(Metric.update(puts, 10)), next)
    yield* measure(Metric.update(puts, 2))
    const { sum } = (yield* last).scopeMetrics[0]?.metrics.find(({ name }) => name === "requests") ?? {}
    assert.deepStrictEqual(
      sum?.dataPoints.map(({ asDouble, attributes }) => [attributes, asDouble]),
      [
        [[], 0],
        [[{ key: "method", value: { stringValue: "PUT" } }], 2]
      ]
    )
  })
)

it.effect("the export at a shutdown is sent although the export before it has failed", () =>
  Effect.gen(function* () {
    const { awaitLines, last, next } = yield* start([[400]])
    yield* Effect.andThen(next, awaitLines(1))
    assert.strictEqual(attributeOf(yield* last, "gossip.cluster"), "shop")
  })
)

it.effect("rejected data points are logged once, and so is the end of the rejections", () =>
  Effect.gen(function* () {
    const body = (count: string) =>
      JSON.stringify({ partialSuccess: { rejectedDataPoints: count, errorMessage: "too old" } })
    const { awaitLines, log, next } = yield* start([
      [200, '{"partialSuccess":{}}'],
      [200, body("12")],
      [200, body("13")]
    ])
    yield* Effect.andThen(Effect.replicateEffect(next, 4), awaitLines(2))
    assertEachMentions(log, ["rejected", "12", "too old"], ["accepts"])
  })
)

it.effect.each<readonly [hex: string, facts: ReadonlyArray<string>]>([
  ["0a0c08ac021207746f6f206f6c64", ["rejected", "300", "too old"]],
  ["0a0412026869", ["warns", "hi"]]
])("a response in protobuf is logged, and one that is empty or malformed is a success: %j", ([hex, facts]) =>
  Effect.gen(function* () {
    const bodies = ["0a00", "", "0aff", "ffffffffffffffffffffffff", hex]
    const answers = bodies.map((body): Answer => [200, Buffer.from(body, "hex")])
    const { awaitLines, log, next } = yield* start(answers, { OTEL_EXPORTER_OTLP_PROTOCOL: "http/protobuf" })
    yield* Effect.andThen(Effect.replicateEffect(next, bodies.length + 1), awaitLines(2))
    assertEachMentions(log, facts, ["accepts"])
  })
)
