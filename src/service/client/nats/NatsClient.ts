/**
 * A client that asks the nodes of a cluster over NATS: the one that its user has named, or any.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { GetOk } from "../../map/Messages.ts"
import * as Connection from "../../nats/Connection.ts"
import * as Requests from "../../nats/Requests.ts"
import type { Client, Lookup, Page, Survey } from "../Client.ts"
import * as Nodes from "./Nodes.ts"
import * as Values from "./Values.ts"
import * as Watch from "./Watch.ts"
import * as Write from "./Write.ts"

const survey = ({ ask, askAll }: Requests.Requests, given: string | undefined): Effect.Effect<Survey, Nodes.Failure> =>
  given === undefined
    ? Effect.map(askAll(Nodes.getStatus, Nodes.isComplete), ({ errors, replies }) => ({
        statuses: replies,
        unanswered: Nodes.findUnanswered(replies),
        // A node that does not run the set answers `gossip_status` with "not supported", which is not a failure.
        errors: errors.filter(({ _tag }) => _tag !== "NotSupported")
      }))
    : Effect.map(ask(given, Nodes.getStatus), (status) => ({ statuses: [status], unanswered: [], errors: [] }))

const toLookup = ({ conflicts, current, entry, omitted = 0, too_large = [] }: typeof GetOk.Type): Lookup =>
  entry === null
    ? { entries: [], omitted: too_large.length, isCurrent: current }
    : { entries: [entry, ...conflicts], omitted, isCurrent: current }

/** `get` and `list` share their node, so that a key of a listing is looked up where it was listed. */
const makeReads = (requests: Requests.Requests, given: string | undefined): Pick<Client, "get" | "list"> => {
  const read = Nodes.reader(requests, given)
  return {
    get: (key) =>
      Effect.map(
        read(
          (node, isFollowUp) => Nodes.get(requests, node, { key }, isFollowUp),
          ({ entry }) => entry !== null
        ),
        toLookup
      ),
    // Keys are sorted the same way on all nodes, so paging can fail over to any of them.
    list: (prefix) =>
      Stream.paginate<string | undefined, Page, Nodes.Failure>(undefined, (after) =>
        Effect.map(
          read((node, isFollowUp) => Nodes.list(requests, node, { prefix, after }, isFollowUp || after !== undefined)),
          ({ current, entries, next, too_large = [] }) => [
            [{ entries, tooLarge: too_large, isCurrent: current }],
            Option.fromUndefinedOr(next)
          ]
        )
      )
  }
}

/** A client that sends these requests. */
export const make = (requests: Requests.Requests, given: string | undefined, maxBytes: number): Client => ({
  limit: { bytes: maxBytes, source: "the server's max_payload" },
  survey: survey(requests, given),
  ...Values.make(requests, given),
  ...makeReads(requests, given),
  watch: (prefix) => Watch.changes(requests, given, prefix),
  put: (write) => Write.put(requests, given, write),
  beginPuts: Write.beginPuts(requests, given),
  remove: (key) => Write.remove(requests, given, key),
  removePrefix: (prefix) => Write.removePrefix(requests, given, prefix)
})

/** The sender's name in the subjects, to which NATS permissions refer. */
const self = "cli"

/** Connects until the scope closes. It skips the check of failover, because most commands would end before it. */
export const connect = (
  { cluster, ...options }: Connection.Options & { readonly cluster: string },
  node: string | undefined
): Effect.Effect<Client, Connection.NatsError, Scope.Scope> =>
  Effect.map(
    Connection.open({ ...options, name: `maelstrom-gossip ${cluster}` }, { checksFailover: false }),
    (connection) => make(Requests.make(connection, cluster, self), node, connection.maxBytes())
  )
