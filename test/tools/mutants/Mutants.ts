/**
 * Finds the mutants of a source file: the small changes that a slip of the hand could make.
 */
import { createHash } from "node:crypto"
import { type Node, parseSync, type Span, visitorKeys } from "oxc-parser"

/** One change. It replaces a whole expression or statement. */
export interface Mutant {
  readonly file: string
  readonly line: number
  readonly start: number
  readonly end: number
  readonly original: string
  readonly replacement: string
  readonly isStatement: boolean
  /** Code outside of functions runs once, when its module loads, and so belongs to no test. */
  readonly isInFunction: boolean
}

const operators: Readonly<Record<string, string>> = {
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
  "===": "!==",
  "!==": "===",
  "+": "-",
  "-": "+",
  "&&": "||",
  "||": "&&"
}

const calls: Readonly<Record<string, string>> = { "Math.min": "Math.max", "Math.max": "Math.min" }

/** What may stand in the place of a node. */
const replacementsOf = (node: Node, parent: Node, source: string): ReadonlyArray<string> => {
  const text = ({ end, start }: Span) => source.slice(start, end)
  const isCondition = (parent.type === "IfStatement" || parent.type === "ConditionalExpression") && parent.test === node
  // A negated equality is the same mutant as its other operator.
  const isEquality = node.type === "BinaryExpression" && ["===", "!=="].includes(node.operator)
  const negated = isCondition && !isEquality ? [`!(${text(node)})`] : []
  switch (node.type) {
    case "BinaryExpression":
    case "LogicalExpression": {
      const operator = operators[node.operator]
      if (operator === undefined) return negated
      const left = text(node.left)
      const right = text(node.right)
      const dropped = node.type === "LogicalExpression" ? [left, right] : []
      return [...negated, ...dropped, `(${left} ${operator} ${right})`]
    }
    case "Literal":
      if (typeof node.value === "boolean") return [String(!node.value)]
      if (typeof node.value !== "number") return []
      return [String(node.value === 0 || node.value === 1 ? 1 - node.value : 10 * node.value)]
    case "CallExpression": {
      const callee = calls[text(node.callee)]
      return callee === undefined ? negated : [...negated, callee + source.slice(node.callee.end, node.end)]
    }
    case "ExpressionStatement":
      return ["{}"]
    case "IfStatement":
      return node.alternate === null ? ["{}"] : []
    default:
      return negated
  }
}

const isNode = (value: unknown): value is Node => typeof value === "object" && value !== null && "type" in value

const childrenOf = (node: Node): ReadonlyArray<Node> =>
  (visitorKeys[node.type] ?? []).flatMap((key): unknown => Reflect.get(node, key)).filter(isNode)

/** All mutants of a file, outer ones first. */
export const find = (file: string, source: string): ReadonlyArray<Mutant> => {
  const visit = (parent: Node, isInFunction: boolean): ReadonlyArray<Mutant> =>
    childrenOf(parent).flatMap((node) => {
      if (node.type === "TSLiteralType") return []
      const { end, start, type } = node
      const own = replacementsOf(node, parent, source).map((replacement) => ({
        file,
        line: source.slice(0, start).split("\n").length,
        start,
        end,
        original: source.slice(start, end),
        replacement,
        isStatement: type.endsWith("Statement"),
        isInFunction
      }))
      // A callback that fills a table runs where it stands.
      const fillsTable = parent.type === "CallExpression" && source.startsWith("Array.from(", parent.start)
      return [...own, ...visit(node, isInFunction || (type.includes("Function") && !fillsTable))]
    })
  return visit(parseSync(file, source).program, false)
}

/** A uniform sample. The rank of a mutant follows from its text, so a seed draws mostly the same ones after the source has changed. */
export const draw = (mutants: ReadonlyArray<Mutant>, seed: number, count: number): ReadonlyArray<Mutant> => {
  const occurrences = new Map<string, number>()
  const ranked = mutants.map((mutant) => {
    const key = JSON.stringify([seed, mutant.file, mutant.original, mutant.replacement])
    occurrences.set(key, (occurrences.get(key) ?? 0) + 1)
    return {
      mutant,
      rank: createHash("sha256")
        .update(`${key} ${occurrences.get(key)}`)
        .digest()
        .readUIntBE(0, 6)
    }
  })
  return ranked
    .toSorted((a, b) => a.rank - b.rank)
    .slice(0, count)
    .map(({ mutant }) => mutant)
}

/** The source with one mutant in it. */
export const apply = (source: string, { end, replacement, start }: Mutant): string =>
  source.slice(0, start) + replacement + source.slice(end)

/** The source with a probe in the place of each of its mutants, which calls `reachMutant` with its index in `mutants`. */
export const instrument = (file: string, source: string, mutants: ReadonlyArray<Mutant>): string => {
  const probed = [...mutants.entries()].filter(([, mutant]) => mutant.file === file && mutant.isInFunction)
  const openings = probed.map(([index, { isStatement, start }]) => ({
    at: start,
    text: isStatement ? `{ reachMutant(${index}); ` : `reachMutant(${index}, `
  }))
  const closings = probed.toReversed().map(([, { end, isStatement }]) => ({ at: end, text: isStatement ? " }" : ")" }))
  const insertions = [...closings, ...openings].toSorted((a, b) => a.at - b.at)
  const pieces = insertions.map(({ at, text }, index) => source.slice(insertions[index - 1]?.at ?? 0, at) + text)
  return pieces.join("") + source.slice(insertions.at(-1)?.at ?? 0)
}
