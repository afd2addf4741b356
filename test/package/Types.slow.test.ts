/** The comparison of public types that CI runs, on two small versions of a package. */
import { assert, it } from "@effect/vitest"
import { compare, type Declarations } from "../tools/types/Declarations.ts"

/** An export before and after a change, and the path by which the break is named, if it is one. */
const changes: ReadonlyArray<readonly [before: string, after: string, path?: string]> = [
  ["interface Tally { runs: number }", "interface Tally { runs: number; late: number }", "Tally.late"],
  ["interface Sum { of: Tally }", "interface Sum { of: Tally; name?: string }"],
  ["interface Options { a?: 1; b?: 1 }", "interface Options { a?: 1 }", "Options.b"],
  ["interface Limits { max?: 1 }", "interface Limits { max: 1 }", "Limits.max"],
  [
    "interface Store { put(key: string | number): void }",
    "interface Store { put(key: string): void }",
    "Store.put(key)"
  ],
  ["const gone: 1", "const other: 1", "gone"],
  ["const more: (a: 1) => void", "const more: (a: 1, b: 2) => void", "more"],
  ["const wider: (a: 1) => { x: 1 }", "const wider: (a: 1 | 2, b?: 2) => { x: 1; y: 1 }"],
  ["const find: () => string", "const find: () => string | undefined", "find()"],
  ["const run: <A>(of: { a: A }) => A", "const run: <A>(of: { a: A; seed: 1 }) => A", "run(of).seed"],
  ["const load: Effect.Effect<Array<{ a: 1 }>>", "const load: Effect.Effect<Array<{ b: 1 }>>", "load.a"],
  ['type Fault = { _tag: "a" } | { _tag: "b" }', 'type Fault = { _tag: "a" } | { _tag: "b" } | { _tag: "c"; n: 1 }'],
  ['type Input = { _tag: "a" } | { _tag: "b" }', 'type Input = { _tag: "a" } | { _tag: "b"; n: 1 }', "Input.n"],
  ['type Kind = "a" | "b" | "c"', 'type Kind = "a" | "b"', "Kind"],
  ["class Same { #private; size: number }", "class Same { #private; size: number; clear(): void }"],
  [
    "const Body: Schema.Struct<{ a: Schema.String }>",
    "const Body: Schema.Struct<{ a: Schema.String; b: Schema.String; c: Schema.optionalKey<Schema.String> }>",
    "Body.Type.b"
  ],
  [
    'const Link: Context.ServiceClass<1, "Link", { send(): void }>',
    'const Link: Context.ServiceClass<1, "Link", { send(): void; close(): void }>',
    "Link.Service.close"
  ]
]

const version = (side: 0 | 1, ...modules: ReadonlyArray<string>): Declarations => ({
  version: `${side}`,
  modules: Object.fromEntries(modules.map((name) => [name, "main.d.ts"])),
  files: {
    "main.d.ts": [
      ...["Context", "Effect", "Schema"].map((name) => `import type * as ${name} from "effect/${name}"`),
      ...changes.map((change) => `export declare ${change[side]}`)
    ].join("\n")
  }
})

it("the comparison of public types reports each breaking change once, and no compatible change", () => {
  assert.sameMembers(
    compare(version(0, "main", "dropped"), version(1, "main")).map((line) => line.split(":")[0]),
    ["dropped", ...changes.flatMap(([, , path]) => (path === undefined ? [] : [`main.${path}`]))]
  )
})
