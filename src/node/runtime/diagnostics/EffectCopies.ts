/**
 * Warns if a request's schema was made by another copy of `effect` than the one that this library has loaded. That
 * happens after `npm install ../maelstrom-gossip`, which only links the folder.
 *
 * Some schemas, such as `Schema.Json`, report "the input is unchanged" with a sentinel that is private to their copy.
 * The other copy's decoder takes that sentinel for the decoded value. Most schemas work, so the node still starts.
 */
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import * as SchemaAST from "effect/SchemaAST"
import type { BodySchema } from "../../protocol/Message.ts"
import * as SetupLog from "./SetupLog.ts"

const warning =
  "this program has loaded two copies of effect: a request's schema comes from one, and maelstrom-gossip uses the " +
  "other. Messages can then be decoded wrongly without an error; for example, a Schema.Json field arrives as a " +
  "symbol. Do not install or link the folder of maelstrom-gossip: run `npm pack` in that folder, and install the " +
  "tarball. `npm ls effect` lists the copies"

/**
 * All AST classes of one copy extend the same base class, which is not exported. To look up `SchemaAST[ast._tag]`
 * instead would keep that whole module in every bundle.
 */
const ownAstPrototype: object = Object.getPrototypeOf(SchemaAST.Objects.prototype)

/** `Message.body` and `Message.union` wrap a user's schemas in structs and unions of this copy, so look inside both. */
const usesOtherCopy: (ast: SchemaAST.AST) => boolean = memoize((ast: SchemaAST.AST): boolean => {
  if (!ownAstPrototype.isPrototypeOf(ast)) return true
  if (ast._tag === "Objects") return ast.propertySignatures.some(({ type }) => usesOtherCopy(type))
  return ast._tag === "Union" && ast.types.some(usesOtherCopy)
})

/** Logs the warning, once, if any of these schemas uses another copy. */
export const warn = (requests: ReadonlyArray<BodySchema>): Effect.Effect<void> =>
  requests.some(({ ast }) => usesOtherCopy(ast)) ? SetupLog.warn(warning) : Effect.void
