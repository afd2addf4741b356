/**
 * Advice for a `--bin` that is a build tool, as in `cargo run`. Such a tool looks for its project in the working
 * directory, but the nodes run in an empty folder. And every node would build the project again.
 */
import { execFile } from "node:child_process"
import { basename, join, relative } from "node:path"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import { quote } from "../../node/text/Shell.ts"

const Metadata = Schema.Struct({
  target_directory: Schema.String,
  packages: Schema.Array(
    Schema.Struct({
      targets: Schema.Array(Schema.Struct({ name: Schema.String, kind: Schema.Array(Schema.String) }))
    })
  )
})

const metadataTimeoutMs = 5000

/** What cargo says about the project in the working directory, if there is one. */
const readMetadata = Effect.callback<Option.Option<typeof Metadata.Type>>((resume, signal) => {
  const args = ["metadata", "--no-deps", "--offline", "--format-version", "1"]
  execFile("cargo", args, { signal, timeout: metadataTimeoutMs }, (_, stdout) =>
    resume(Effect.succeed(Schema.decodeOption(Schema.fromJsonString(Metadata))(stdout)))
  )
})

const adviseOnCargo = Effect.fnUntraced(function* (words: ReadonlyArray<string>, args: ReadonlyArray<string>) {
  const end = words.includes("--") ? words.indexOf("--") : words.length
  const [, flag, chosen] = /(?:^| )--(bin|example)[ =](\S+)/.exec(words.slice(0, end).join(" ")) ?? []
  const { packages = [], target_directory = "target" } = Option.getOrUndefined(yield* readMetadata) ?? {}
  const found = packages.flatMap(({ targets }) =>
    targets.filter(({ kind }) => kind.includes("bin")).map(({ name }) => name)
  )
  const names = chosen === undefined ? found : [chosen]
  const isExample = flag === "example"
  const file = join(
    relative("", target_directory),
    "release",
    isExample ? "examples" : "",
    (names.length === 1 ? names[0] : undefined) ?? "NAME"
  )
  const all = [...words.slice(end + 1), ...args]
  const flags = ["--bin", file, ...(all.length === 0 ? [] : ["--", ...all])].map(quote).join(" ")
  const choice = names.length > 1 ? `, where NAME is one of ${names.join(", ")}` : ""
  return `run cargo build --release${isExample ? " --examples" : ""}, and use ${flags}${choice}`
})

const jar = "build a jar, and use --bin /usr/bin/java -- -jar /path/to/node.jar"
const script = "give the program's script a shebang (#!…), run chmod +x on it, and pass it as --bin"

const advice: ReadonlyArray<readonly [tools: RegExp, advice: string]> = [
  [/^go$/, "run go build -o node, and use --bin ./node"],
  [/^dotnet$/, "run dotnet publish -o out, and pass the executable in out as --bin"],
  [/^(?:mvnw?|gradlew?|sbt|lein)$/, jar],
  [/^(?:npm|yarn|pnpm|poetry|pipenv)$/, script],
  [/^(?:make|mix|cabal|stack|dune|swift|zig)$/, "build the program first, and pass its executable as --bin"]
]

/**
 * What to do instead of running this command, if its program is a build tool; otherwise undefined. `args` are for the
 * node.
 */
export const advise = Effect.fnUntraced(function* (
  program: string,
  words: ReadonlyArray<string>,
  args: ReadonlyArray<string> = []
) {
  const tool = basename(program)
  // `dotnet node.dll` only runs what has been built.
  if (tool === "dotnet" && words[0] !== "run") return undefined
  const instead = tool === "cargo" ? yield* adviseOnCargo(words, args) : advice.find(([tools]) => tools.test(tool))?.[1]
  return instead && `the nodes run in an empty folder, where ${tool} finds no project; ${instead}`
})
