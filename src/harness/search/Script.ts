/**
 * A script describes a run as JSON that a person can read and edit. It has the run's workload, nodes, requests and
 * faults. It also has `fates`, which are faults that hit a single message.
 *
 * Any run in virtual time can be recorded as a script. Replaying that script gives the same run again.
 *
 * @module
 * @since 0.3.0
 */
import * as Effect from "effect/Effect"
import * as Equal from "effect/Equal"
import * as Record from "effect/Record"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import * as Issue from "../../node/protocol/Issue.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { list } from "../../node/text/Words.ts"
import * as Models from "../checker/txn/Models.ts"
import type { Report } from "../checker/Report.ts"
import * as Scenario from "../drivers/Scenario.ts"
import * as Faults from "../faults/Fault.ts"
import { defaultId } from "../history/Inputs.ts"
import * as JsonBodies from "../history/JsonBodies.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as NodeNames from "../world/nodes/NodeNames.ts"

const Cause = Schema.Union([Schema.Finite, Schema.String])

const Request = Schema.Struct({
  /** The `cause` of the messages that this request leads to. Default: its node and time, as in `n0@1500`. */
  id: Schema.optionalKey(Cause),
  at: Schema.Finite,
  node: Schema.String,
  /**
   * Which of the node's clients sends the request, counting from 0. The request waits while that client is busy.
   * Default: a temporary client.
   */
  client: Schema.optionalKey(Schema.Int),
  /**
   * The body of the request. You may leave it out if the workload's requests depend on earlier replies, as in `kafka`.
   * The body is then generated from the seed and `id`.
   */
  request: Schema.optionalKey(
    Schema.StructWithRest(Schema.Struct({ type: Schema.String }), [Schema.Record(Schema.String, Schema.Unknown)])
  )
})

const faultTags = Faults.schema.members.map(({ fields }) => fields._tag.schema.literal)

const TimedFault = Schema.Struct({
  from: Schema.Finite,
  to: Schema.Finite,
  fault: Faults.schema.annotate({ message: `needs a "_tag" of ${list(faultTags, "or")}; a kill is a Crash` })
})

const MessageFate = Schema.Struct({
  fate: Schema.Literals(["lost", "late", "twice"]),
  cause: Cause,
  src: Schema.String,
  dest: Schema.String,
  type: Schema.String,
  nth: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
  delay: Schema.optionalKey(Schema.Finite)
})

const settings = Struct.map(Struct.omit(Scenario.Scenario.fields, ["node_count", "nemesis"]), Schema.optionalKey)

/**
 * The schema of a script. Times are in ms since the start of the workload. A script may also have the settings of a
 * `Scenario`. Their defaults are the same as there, except that `rate` is 0, so clients send only the listed requests.
 *
 * @category schemas
 * @since 0.3.0
 */
export const Script = Schema.Struct({
  /** The name of the workload. */
  workload: Schema.String,
  /** The consistency models that transactions must satisfy. Default: the workload's own models. */
  consistency_models: Schema.optionalKey(Schema.Array(Schema.Literals(Models.names))),
  nodes: Schema.Array(Schema.String).check(
    Schema.isMinLength(1),
    Schema.isMaxLength(Scenario.ranges.node_count.maximum)
  ),
  /**
   * The settings of `simulate`'s own nodes, such as `{ "profile": "frugal", "fanout": 3 }`. Other nodes ignore them.
   *
   * @since 0.14.0
   */
  node_settings: Schema.optionalKey(Schema.Record(Schema.String, Schema.Union([Schema.String, Schema.Finite]))),
  ...settings,
  /** Kinds of fault to inject at random, in addition to `faults`. Default: none, as in a recorded script. */
  nemesis: Schema.optionalKey(Schema.Array(Schema.Literals([...Faults.kinds, "kill"]))),
  requests: Schema.Array(Request).pipe(Schema.withDecodingDefaultKey(Effect.succeed([]))),
  faults: Schema.Array(TimedFault).pipe(Schema.withDecodingDefaultKey(Effect.succeed([]))),
  fates: Schema.Array(MessageFate).pipe(Schema.withDecodingDefaultKey(Effect.succeed([])))
})

/**
 * A decoded script: the description of one run.
 *
 * @category models
 * @since 0.3.0
 */
export interface Script extends Schema.Schema.Type<typeof Script> {}

const decodeJson = Schema.decodeUnknownEffect(Script, { onExcessProperty: "error" })

/**
 * Parses the JSON text of a script. If the script is invalid, the error names the first field that is wrong or unknown.
 *
 * @category conversions
 * @since 0.3.0
 */
export const parse = (text: string): Effect.Effect<Script, InvalidOptions> =>
  Effect.fromResult(Result.try({ try: (): unknown => JSON.parse(text), catch: (thrown) => String(thrown) })).pipe(
    Effect.flatMap((json) => Effect.mapError(decodeJson(json), ({ issue }) => Issue.format(issue))),
    Effect.mapError((message) => new InvalidOptions({ message }))
  )

/**
 * Writes a script as JSON, with one line for each setting, request, fault and fate.
 *
 * @category conversions
 * @since 0.3.0
 */
export const format = ({ fates, faults, requests, ...rest }: Script): string => {
  const formatList = (items: ReadonlyArray<unknown>) =>
    items.length === 0 ? "[]" : `[\n${items.map((item) => `    ${JSON.stringify(item)}`).join(",\n")}\n  ]`
  const fields = [
    ...Object.entries(rest).map(([name, value]) => `  "${name}": ${JSON.stringify(value)}`),
    ...Object.entries({ requests, faults, fates }).map(([name, items]) => `  "${name}": ${formatList(items)}`)
  ]
  return `{\n${fields.join(",\n")}\n}\n`
}

const defaults = { ...Scenario.defaults, rate: 0 }

/**
 * Converts a script to the scenario that runs it. A scenario has only the number of nodes, not their names. So unless
 * the names are n0, n1, …, also pass the script's `nodes` to the simulation.
 *
 * @category conversions
 * @since 0.3.0
 */
export const toScenario = <Kind extends Faults.Kind = never>(
  script: Omit<Script, "nemesis"> & { readonly nemesis?: ReadonlyArray<Kind> }
): Omit<Scenario.Scenario, "nemesis"> & { readonly nemesis: ReadonlyArray<Kind> } => {
  const {
    nemesis = [],
    nodes,
    requests,
    ...rest
  } = Struct.omit(script, ["workload", "consistency_models", "node_settings"])
  return {
    ...defaults,
    ...rest,
    nemesis,
    node_count: nodes.length,
    requests: requests.flatMap(({ at, client, node, request }) =>
      client === undefined && request !== undefined ? [{ at, node, request }] : []
    ),
    client_requests: requests.flatMap(({ client, ...request }) =>
      client === undefined && request.request !== undefined ? [] : [{ ...request, client: client ?? 0 }]
    )
  }
}

const isKind = Schema.is(Schema.Literals([...Faults.kinds, "kill"]))

/**
 * Converts a scenario to a script, without running it. If the scenario chooses requests or faults at random, the script
 * does so too, from the same seed. To get a script that lists them, use {@link fromReport}.
 *
 * A script is JSON, so give the scenario's `requests` in their JSON form, such as an array for a `ReadonlySet`.
 *
 * @category conversions
 * @since 0.3.0
 */
export const fromScenario = (
  workload: string,
  scenario: Scenario.Told,
  nodes: ReadonlyArray<NodeId> = NodeNames.of(scenario)
): Script => {
  const { client_requests = [], fates = [], faults, requests = [] } = scenario
  // A scenario may omit these, and then means 0.
  const given = { scatter: 0, sync_time: 0, ...scenario }
  const differing = Record.keys(settings).filter(
    (name) =>
      name === "seed" || !Equal.equals(given[name], Struct.get<Partial<typeof given>, typeof name>(defaults, name))
  )
  const nemesis = scenario.nemesis.filter(isKind)
  return {
    workload,
    nodes,
    ...Struct.pick(given, differing),
    ...(nemesis.length > 0 && { nemesis }),
    requests: [
      ...client_requests.map((request) => ({ id: defaultId(request.node, request.at), ...request })),
      ...requests.map(({ at, node, request }) => ({ at, node, request: { ...request, ...JsonBodies.toJson(request) } }))
    ].toSorted((a, b) => a.at - b.at),
    faults,
    fates
  }
}

const isModel = Schema.is(Schema.Literals(Models.names))

/** Settings that only control the random choice of faults. A recorded script lists its faults, and needs none. */
const nemesisSettings = ["nemesis_interval", "loss_rate", "duplicate_rate", "reorder_jitter", "clock_offset"] as const

/**
 * Records a finished run as a script. The script lists each request and fault that the run chose at random.
 *
 * @category conversions
 * @since 0.3.0
 */
export const fromReport = ({ history, scenario, verdict, workload }: Report<Scenario.Told>): Script => {
  const { inputs, nodes } = history
  const models = verdict.consistency_models?.filter(isModel)
  const scripted = scenario.faults.map((timed) => ({ ...timed, fault: Faults.complete(timed.fault, nodes) }))
  const recorded: Scenario.Told = {
    ...scenario,
    ...(inputs !== undefined && inputs.clients !== nodes.length && { concurrency: inputs.clients }),
    ...(scenario.rate > 0 && { rate: 0, client_requests: inputs?.requests ?? [] }),
    nemesis: [],
    faults: [...(inputs?.faults ?? []).filter(({ from, to }) => from < to), ...scripted]
  }
  return {
    ...Struct.omit(fromScenario(workload, recorded, nodes), nemesisSettings),
    ...(models !== undefined && { consistency_models: models })
  }
}
