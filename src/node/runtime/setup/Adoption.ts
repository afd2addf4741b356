/**
 * A node has one `Journal` and one `LatestReply`, and only its loop uses them. A program may provide them to the parts,
 * where the loop cannot see them. So the node looks for them in every place, and the loop takes them over.
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import type * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import { parseTimeout } from "../contract/CallTimeout.ts"
import { LatestReply } from "../contract/LatestReply.ts"
import { refuse } from "../diagnostics/InvalidSetup.ts"
import * as Journal from "../persistence/Journal.ts"
import * as Lifecycle from "./Lifecycle.ts"
import type * as Placement from "./Placement.ts"

/** The only journal of the node, whether it was provided around the node or to its parts. */
const adoptJournal = Effect.fnUntraced(function* ({ aroundNode, ofLayers, ofNode }: Placement.Places) {
  const outer = Context.get(aroundNode, Journal.Journal)
  const own = Context.get(ofNode, Journal.Journal)
  // A merged journal may wrap the journal that the parts see. And one layer in both places builds two journals.
  const mayBeSame = own !== outer || (yield* Lifecycle.Current)?.repeatsOuterLayer === true
  if (own !== Journal.none && mayBeSame) return own
  const seen = new Set([own, ...ofLayers.map(({ services }) => Context.get(services, Journal.Journal))])
  const [journal = own, ...others] = [...seen].filter((one) => one !== Journal.none)
  if (others.length === 0) return journal
  return yield* refuse(
    "this node has different Journals, but can use only one: provide one Journal around the node, and none to its " +
      "parts. To wrap that Journal, merge the wrapper beside the parts. A simulation with disks provides its own"
  )
})

/** The reply deadline that was provided to all parts, or else the node's. */
const adoptLatestReply = ({ aroundNode, ofLayers, ofNode }: Placement.Places): Effect.Effect<Duration.Input> => {
  const inherited = Context.get(aroundNode, LatestReply)
  const own = Context.get(ofNode, LatestReply)
  const seen = ofLayers.map(({ services }) => Context.get(services, LatestReply))
  const deadlines = seen.map((one) => parseTimeout(one === inherited ? own : one, "LatestReply"))
  const [deadline = own, ...others] = Arr.dedupe(deadlines)
  return others.length === 0
    ? Effect.succeed(deadline)
    : refuse("the parts differ in LatestReply, but a node has only one deadline: provide it to all parts together")
}

/** The `Journal` and the `LatestReply` for the node's loop. Dies if the parts disagree about either. */
export const adopt = (places: Placement.Places): Effect.Effect<Placement.Services> =>
  Effect.zipWith(adoptJournal(places), adoptLatestReply(places), (journal, deadline) =>
    Context.make(Journal.Journal, journal).pipe(Context.add(LatestReply, deadline))
  )
