/**
 * Raft's leader election, without its log. No client can see who leads, so only an invariant of the whole cluster can
 * tell whether a term has two leaders. `describe` lets a failure show what each node believed.
 *
 * The node also answers `echo`, so that a simulation has a workload to run. It survives partitions, lost and duplicated
 * messages, and simulated crashes.
 */
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"
import * as Echo from "./echo.ts"

const Messages = Message.union(
  Message.body("request_vote", { term: Schema.Int }),
  Message.body("vote", { term: Schema.Int }),
  Message.body("heartbeat", { term: Schema.Int })
)
type Body = typeof Messages.Type
const { send } = Output.of<Body>()

interface State {
  readonly term: number
  readonly role: "follower" | "candidate" | "leader"
  readonly votedFor: string | undefined
  /** The nodes that have voted for this node in its term. */
  readonly voters: ReadonlySet<string>
  /** When a leader sends its next heartbeat, or another node starts an election. Undefined before the first tick. */
  readonly dueMs: number | undefined
}
type Step = Component.Step<State, Body>

const initial: State = { term: 0, role: "follower", votedFor: undefined, voters: new Set(), dueMs: undefined }

const heartbeatMs = 200

/** The timeout is random, so that one node usually starts its election before the others. */
const resetTimeout = (state: State, { now, random }: Component.Env): State => ({
  ...state,
  dueMs: now + Math.round(3 * heartbeatMs * (1 + random.nextDoubleUnsafe()))
})

const sendToPeers = (body: Body, { nodes, self }: Component.Env): Step[1] =>
  nodes.filter((node) => node !== self).map((node) => send(node, body))

const lead = (state: State, env: Component.Env): Step => [
  { ...state, role: "leader", dueMs: env.now + heartbeatMs },
  sendToPeers({ type: "heartbeat", term: state.term }, env)
]

const countVote = (state: State, voter: string, env: Component.Env): Step => {
  const counted = { ...state, voters: new Set([...state.voters, voter]) }
  return counted.voters.size > env.nodes.length / 2 ? lead(counted, env) : [counted, []]
}

const onTick = (state: State, env: Component.Env): Step => {
  if (state.dueMs === undefined) return [resetTimeout(state, env), []]
  if (state.role === "leader") return lead(state, env)
  const term = state.term + 1
  const candidate = resetTimeout({ ...initial, term, role: "candidate", votedFor: env.self }, env)
  const [next, heartbeats] = countVote(candidate, env.self, env)
  return [next, [...sendToPeers({ type: "request_vote", term }, env), ...heartbeats]]
}

const onMessage = (before: State, from: string, { term, type }: Body, env: Component.Env): Step => {
  if (term < before.term) return [before, []]
  const state = term > before.term ? resetTimeout({ ...initial, term }, env) : before
  switch (type) {
    case "request_vote":
      if (state.votedFor !== undefined) return [state, []]
      return [resetTimeout({ ...state, votedFor: from }, env), [send(from, { type: "vote", term })]]
    case "vote":
      return state.role === "candidate" ? countVote(state, from, env) : [state, []]
    case "heartbeat":
      return [resetTimeout({ ...state, role: "follower" }, env), []]
  }
}

export const election: Component.Component<State, Body, Body> = {
  name: "election",
  requests: Messages,
  sends: Messages,
  initial,
  due: ({ dueMs }, awake) => dueMs ?? awake,
  step: (state, input, env): Step => {
    if (input._tag === "Tick") return onTick(state, env)
    return input._tag === "Received" ? onMessage(state, input.from, input.message, env) : [state, []]
  },
  // The term and the vote survive only a simulated crash. A real node needs `persistence`: see durable-counter.ts.
  recover: ({ term, votedFor }) => ({ ...initial, term, votedFor }),
  describe: ({ role, term }) => `${role} of term ${term}`,
  clusterViolations: (states) => {
    const leaders = [...states].filter(([, { role }]) => role === "leader")
    return leaders.flatMap(([node, { term }], index) =>
      leaders
        .slice(index + 1)
        .flatMap(([other, state]) => (state.term === term ? [`${node} and ${other} both lead term ${term}`] : []))
    )
  }
}

export const parts = Layer.merge(Component.layer(election), Echo.parts)
