/**
 * The tables of flags and of import paths, generated from the descriptions of the flags and from the doc comments.
 *
 * Each lies between two markers, `<!-- name: npm run tables -->` and `<!-- /name -->`.
 */
import { readFileSync } from "node:fs"
import * as Record from "effect/Record"
import * as Flags from "../../../src/cli/flags/Flags.ts"
import * as NodeFlags from "../../../src/cli/flags/NodeFlags.ts"
import * as Serve from "../../../src/cli/flags/ServeFlags.ts"
import * as Plan from "../../../src/cli/commands/Plan.ts"
import * as SearchFlags from "../../../src/cli/flags/SearchFlags.ts"
import * as Simulate from "../../../src/cli/commands/Simulate.ts"
import * as Spread from "../../../src/cli/commands/Spread.ts"
import * as TestFlags from "../../../src/cli/flags/TestFlags.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import * as Range from "../../../src/node/text/Range.ts"
import { sources } from "../../package/Sources.ts"
import * as ClientFlags from "./ClientFlags.ts"
import * as Markdown from "./Markdown.ts"
import * as Sections from "./Sections.ts"

type Row = ReadonlyArray<string>

/** The values of the other profiles, where they differ from the default one. */
const others = ({ values }: Settings.Description): Row =>
  Settings.profileNames
    .slice(1)
    .map((profile) => (values[profile] === values.default ? "" : Range.format(values[profile])))

const optionRow = (
  { flag, description, accepts, defaultText, variable }: NodeFlags.NodeFlag<unknown>,
  profiles: Row = Settings.profileNames.slice(1).map(() => "")
): Row => [Flags.code(flag), Flags.code(variable), defaultText, ...profiles, accepts, description]

const node = Markdown.table(
  ["flag", "environment variable", ...Settings.profileNames, "takes", "meaning"],
  [
    optionRow(NodeFlags.profile),
    ...Settings.names.map((name) => optionRow(NodeFlags.settings[name], others(Settings.descriptions[name]))),
    optionRow(NodeFlags.peers),
    ...Object.values({ ...NodeFlags.storage, ...NodeFlags.guards }).map((flag) => optionRow(flag))
  ]
)

const flagTable = (described: Readonly<Record<string, Flags.Doc>>): string =>
  Markdown.table(
    ["flag", "default", "takes", "meaning"],
    Object.values(described).map(({ flag, description, accepts, defaultText }) => [
      Flags.code(flag),
      defaultText,
      accepts,
      description
    ])
  )

/** Most flags of `serve` name their variable in their description. Those of every node have a field for it. */
const withVariable = (doc: Flags.Doc): Flags.Doc =>
  "variable" in doc ? { ...doc, description: `${doc.description} (${String(doc.variable)})` } : doc

/** The first sentence of the comment that opens a module. */
const summaryOf = (source: string): string => {
  const [, comment = ""] = /^\/\*\*(.*?)\*\//s.exec(readFileSync(`src/${source}.ts`, "utf8")) ?? []
  const [paragraph = ""] = comment
    .replaceAll(/^ *\* ?/gm, "")
    .trim()
    .split("\n\n")
  const [sentence = ""] = paragraph.replaceAll("\n", " ").split(/(?<=\.) /)
  return sentence.replaceAll(/\{@link (\w+)\}/g, "`$1`")
}

const modules = Markdown.table(
  ["path", "what it is", "file"],
  Array.from(sources, ([path, source]) => [Flags.code(path), summaryOf(source), Flags.code(`${source}.d.ts`)])
)

const tables = {
  modules,
  node,
  simulate: flagTable(Simulate.described),
  spread: flagTable(Spread.described),
  test: flagTable(TestFlags.described),
  search: flagTable(SearchFlags.described),
  plan: flagTable(Plan.described),
  serve: flagTable(Record.map(Serve.described, withVariable)),
  clients: ClientFlags.table
}

/** The documents that have such tables. */
export const documents = ["docs/reference/FLAGS.md", "docs/reference/MODULES.md"]

/** A document with its tables regenerated. */
export const update = (document: string): string => Sections.update(document, "npm run tables", tables)
