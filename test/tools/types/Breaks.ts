/**
 * Walks the types of two versions side by side, and finds the changes after which a program may no longer compile.
 *
 * The compiler's own test of assignability will not do: it misses a removed optional field and a method's narrowed parameter, takes two copies
 * of a class for different, and names one break once for every type that contains it.
 */
import { isParameterDeclaration } from "typescript/unstable/ast/is"
import {
  type Checker,
  type Signature,
  SignatureKind,
  type Symbol,
  SymbolFlags,
  type Type,
  TypeFlags
} from "typescript/unstable/sync"

/** Whether a program gets values of a type from the package, or gives them to it. */
type Flow = "gets" | "gives"

/** The same place in both versions. */
interface Pair {
  readonly path: string
  readonly before: Type | undefined
  readonly after: Type | undefined
  readonly flow: Flow
}

/** A field or a parameter. */
interface Field {
  readonly symbol: Symbol
  readonly type: Type | undefined
}

interface Call {
  readonly signature: Signature
  readonly parameters: ReadonlyArray<Field>
  readonly result: Type | undefined
}

const flows: ReadonlyArray<Flow> = ["gets", "gives"]

/** Such a type can only be judged where it is used with arguments. */
const isGeneric = ({ flags }: Type): boolean => (flags & (TypeFlags.InstantiableNonPrimitive | TypeFlags.Index)) !== 0

/** The members by which Effect tells what a schema describes, and what a service offers. Programs write both. */
const shapeMembers = new Set(["Type", "Service"])

const isForeign = ({ declarations }: Symbol): boolean =>
  declarations.length > 0 && declarations.every(({ path }) => path.includes("/node_modules/"))

/** The state of gossip has no public name. A program only passes it from one step to the next, and every release has changed its fields. */
const isOpaque = (type: Type): boolean => {
  const symbol = type.getSymbol()
  return symbol?.name === "State" && symbol.declarations.some(({ path }) => /\/gossip\/State\.d\.ts$/i.test(path))
}

const isOptional = ({ flags }: Symbol): boolean => (flags & SymbolFlags.Optional) !== 0

const isObject = (type: Type): boolean =>
  type.isObjectType() ||
  (type.isIntersectionType() && type.getTypes().every((part) => part.isObjectType() || isGeneric(part)))

/** Every question to the compiler is a round trip to its process. */
const memoize = <A>(compute: (type: Type) => A): ((type: Type) => A) => {
  const known = new Map<Type, A>()
  return (type) => {
    const value = known.get(type) ?? compute(type)
    known.set(type, value)
    return value
  }
}

const membersOf = memoize((type): ReadonlyArray<Type> => (type.isUnionType() ? type.getTypes() : [type]))

const countRequired = ({ parameters }: Call): number =>
  parameters.filter(({ symbol: { valueDeclaration } }) => {
    const node = valueDeclaration?.resolve()
    return node !== undefined && isParameterDeclaration(node) && !node.questionToken && !node.dotDotDotToken
  }).length

/** The breaks between pairs of modules, one line each. A break is named once, by the shortest path to it. */
export const findBreaks = (
  checker: Checker,
  modules: ReadonlyArray<readonly [name: string, before: Symbol, after: Symbol | undefined]>
): ReadonlyArray<string> => {
  const breaks = new Map<string, string>()
  const queue: Array<Pair> = []
  const report = (path: string, what: string, at?: Symbol): void => {
    const place = at?.declarations[0]
    const key = `${place === undefined ? path : `${place.path} ${place.index}`} ${what}`
    if (!breaks.has(key)) breaks.set(key, `${path}: ${what}`)
  }

  const fieldsOf = memoize((type): ReadonlyMap<string, Field> => {
    const symbols = checker
      .getPropertiesOfType(type)
      // A key that is a symbol or private has another name in each version.
      .filter((field) => !/^(__[@#]|#)/.test(field.name) && (!isForeign(field) || shapeMembers.has(field.name)))
    const types = symbols.length === 0 ? [] : checker.getTypeOfSymbol(symbols)
    return new Map(symbols.map((symbol, index) => [symbol.name, { symbol, type: types[index] }]))
  })

  const indexedOf = memoize((type) => checker.getIndexInfosOfType(type).map(({ valueType }) => valueType))

  /** The ways to call a type, and then those to construct it. */
  const callsOf = memoize((type): ReadonlyArray<Call> =>
    [SignatureKind.Call, SignatureKind.Construct]
      .flatMap((kind) => checker.getSignaturesOfType(type, kind))
      .map((signature) => ({
        signature,
        parameters: signature
          .getParameters()
          .map((symbol, index) => ({ symbol, type: checker.getParameterType(signature, index) })),
        result: checker.getReturnTypeOfSignature(signature)
      }))
  )

  const compareFields = ({ flow, path }: Pair, before: Type, after: Type): void => {
    const [old, now] = [fieldsOf(before), fieldsOf(after)]
    for (const [name, { symbol }] of now) {
      const wasRequired = old.has(name) && !isOptional(old.get(name)?.symbol ?? symbol)
      if (flow === "gives" && !isOptional(symbol) && !wasRequired) report(`${path}.${name}`, "is now required", symbol)
    }
    for (const [name, { symbol, type }] of old) {
      const [at, next] = [`${path}.${name}`, now.get(name)]
      if (next === undefined) report(at, "is gone", symbol)
      else if (flow === "gets" && isOptional(next.symbol) && !isOptional(symbol))
        report(at, "may now be absent", symbol)
      else if (flow === "gets" || isOptional(next.symbol) || !isOptional(symbol)) {
        for (const one of isForeign(symbol) ? flows : [flow])
          queue.push({ path: at, before: type, after: next.type, flow: one })
      }
    }
  }

  const compareCalls = ({ flow, path }: Pair, before: Call, after: Call | undefined): void => {
    if (after === undefined) return report(path, "can no longer be called so")
    const [caller, callee] = flow === "gets" ? [before, after] : [after, before]
    if (countRequired(callee) > countRequired(caller)) {
      return report(path, flow === "gets" ? "needs more arguments" : "is given fewer arguments")
    }
    for (const [index, { symbol, type }] of before.parameters.entries()) {
      const at = `${path}(${symbol.name})`
      const next = after.parameters[index] ?? (after.signature.hasRestParameter ? after.parameters.at(-1) : undefined)
      if (next === undefined) report(at, "is gone")
      else queue.push({ path: at, before: type, after: next.type, flow: flow === "gets" ? "gives" : "gets" })
    }
    queue.push({ path: `${path}()`, before: before.result, after: after.result, flow })
  }

  const compareObjects = (pair: Pair, before: Type, after: Type): void => {
    if (isOpaque(before)) return
    const compareEach = (old: ReadonlyArray<Type>, now: ReadonlyArray<Type>) =>
      old.forEach((type, index) => queue.push({ ...pair, before: type, after: now[index] }))
    // Such as an array, a tuple or an Effect.
    if (before.isTypeReference() && after.isTypeReference() && before.getTarget() === after.getTarget()) {
      if (![...shapeMembers].some((name) => fieldsOf(before).has(name)))
        return compareEach(checker.getTypeArguments(before), checker.getTypeArguments(after))
    }
    compareFields(pair, before, after)
    compareEach(indexedOf(before), indexedOf(after))
    for (const [index, call] of callsOf(before).entries()) compareCalls(pair, call, callsOf(after)[index])
  }

  /** What tells the cases of a union apart: the name, the fields, and the values of those that are tags. */
  const traitsOf = memoize((type: Type): ReadonlyArray<string> => [
    type.getSymbol()?.name ?? "",
    ...[...fieldsOf(type)].flatMap(([name, { type: value }]) =>
      value?.isLiteralType() === true ? [name, `${name}=${value.value}`] : [name]
    )
  ])

  /** The case of a union that is most like this one. None is if all have other tags. */
  const counterpartOf = (type: Type, cases: ReadonlyArray<Type>): Type | undefined => {
    if (cases.length < 2 || cases.includes(type)) return cases.find((other) => other === type) ?? cases[0]
    const own = traitsOf(type)
    const tags = own.filter((trait) => trait.includes("="))
    const distanceTo = (traits: ReadonlyArray<string>) =>
      2 * new Set([...own, ...traits]).size - own.length - traits.length
    return cases
      .map((other) => ({ other, traits: traitsOf(other) }))
      .filter(
        ({ traits }) =>
          tags.length === 0 || !traits.some((trait) => trait.includes("=")) || tags.some((tag) => traits.includes(tag))
      )
      .toSorted((a, b) => distanceTo(a.traits) - distanceTo(b.traits))[0]?.other
  }

  const compare = (pair: Pair, before: Type, after: Type): void => {
    const [old, now] = [membersOf(before), membersOf(after)]
    if ([...old, ...now].some(isGeneric)) return
    const { flow, path } = pair
    const [given, taker] = flow === "gives" ? [old, after] : [now, before]
    for (const type of given) {
      const other = isObject(type) ? counterpartOf(type, membersOf(taker).filter(isObject)) : undefined
      if (other === type) continue
      if (other !== undefined) compareObjects(pair, flow === "gives" ? type : other, flow === "gives" ? other : type)
      else if (checker.isTypeAssignableTo(type, taker)) continue
      else if (flow === "gives") report(path, `no longer takes ${checker.typeToString(type)}`)
      // A union may get further cases of a kind that it has.
      else if (old.length === 1 || !old.some(({ flags }) => flags === type.flags))
        report(path, `may now be ${checker.typeToString(type)}`)
    }
  }

  const resolve = (symbol: Symbol): Symbol =>
    symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol

  const compareExports = (path: string, before: Symbol, after: Symbol | undefined): void => {
    const has = (flags: SymbolFlags): boolean => (before.flags & flags) !== 0
    const isLost = (flags: SymbolFlags): boolean => has(flags) && ((after?.flags ?? 0) & flags) === 0
    if (after === undefined || isLost(SymbolFlags.Value) || isLost(SymbolFlags.Type))
      return report(path, "is gone", before)
    if (has(SymbolFlags.Type)) {
      const types = { before: checker.getDeclaredTypeOfSymbol(before), after: checker.getDeclaredTypeOfSymbol(after) }
      // A program may write a literal of any type but a class.
      for (const flow of has(SymbolFlags.Class) ? (["gets"] as const) : flows) queue.push({ path, ...types, flow })
    }
    if (has(SymbolFlags.Value & ~SymbolFlags.Module)) {
      queue.push({ path, before: checker.getTypeOfSymbol(before), after: checker.getTypeOfSymbol(after), flow: "gets" })
    }
    if (!has(SymbolFlags.Module)) return
    const now = new Map(checker.getExportsOfModule(after).map((symbol) => [symbol.name, resolve(symbol)]))
    for (const old of checker.getExportsOfModule(before))
      compareExports(`${path}.${old.name}`, resolve(old), now.get(old.name))
  }

  for (const module of modules) compareExports(...module)
  const seen = new Set<string>()
  // The queue grows during the loop, which makes the walk breadth first.
  for (const pair of queue) {
    const { after, before, flow } = pair
    const key = `${before?.id} ${after?.id} ${flow}`
    if (
      before === undefined ||
      after === undefined ||
      before === after ||
      (seen.has(key) && membersOf(before).some(isObject))
    )
      continue
    seen.add(key)
    compare(pair, before, after)
  }
  return [...breaks.values()]
}
