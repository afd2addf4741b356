/**
 * Refuses a program that uses a different copy of `effect` from the one that this library has loaded. That happens
 * after `npm install ../maelstrom-gossip`, which only links the folder. It also happens if vitest inlines `effect` for
 * the tests, while Node.js loads it for this package.
 *
 * Some schemas, such as `Schema.Json`, report "the input is unchanged" with a sentinel that is private to their copy.
 * The library's copy takes that sentinel for the decoded or encoded value. So messages would be corrupted silently.
 */
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import * as Schema from "effect/Schema"
import * as SchemaAST from "effect/SchemaAST"
import { refuse } from "../diagnostics/InvalidSetup.ts"

const refusal = (): Effect.Effect<never> =>
  refuse(
    "this program has loaded two copies of effect, which would corrupt messages: it uses one, and maelstrom-gossip " +
      "uses the other. Do not install or link the folder of maelstrom-gossip: run `npm pack` in that folder, and " +
      "install the tarball. `npm ls effect` lists the copies. If it lists only one, and vitest inlines effect, inline " +
      "this package too: server.deps.inline: [/effect/, /maelstrom-gossip/]"
  )

/**
 * The prototype of the unexported base class of this copy's AST nodes. An AST node of another copy does not inherit
 * from it. Looking up each class by its tag would prevent tree shaking of `SchemaAST`.
 */
const ownAstPrototype: object = Object.getPrototypeOf(SchemaAST.Objects.prototype)

/** `Message.body` and `Message.union` wrap a user's schemas in structs and unions of this copy, so look inside both. */
const astUsesOtherCopy: (ast: SchemaAST.AST) => boolean = memoize((ast: SchemaAST.AST): boolean => {
  if (!ownAstPrototype.isPrototypeOf(ast)) return true
  if (ast._tag === "Objects") return ast.propertySignatures.some(({ type }) => usesOtherCopy(type))
  return ast._tag === "Union" && ast.types.some(usesOtherCopy)
})

/** In plain JavaScript, a field may be no schema, such as `Number`. Such a field has no AST, and is ignored. */
const usesOtherCopy = (ast: unknown): boolean => SchemaAST.isAST(ast) && astUsesOtherCopy(ast)

/**
 * Dies if any of these schemas uses another copy. Other values are ignored: in plain JavaScript, a
 * component that sends nothing may have `sends: []`.
 */
export const check = (schemas: ReadonlyArray<unknown>): Effect.Effect<void> =>
  schemas.some((schema) => Schema.isSchema(schema) && usesOtherCopy(schema.ast)) ? refusal() : Effect.void

/** Dies if another copy runs the current fiber. That finds a program whose parts keep their schemas to themselves. */
export const checkRuntime: Effect.Effect<void> = Effect.withFiber((fiber) =>
  fiber.constructor === Effect.runFork(Effect.void).constructor ? Effect.void : refusal()
)
