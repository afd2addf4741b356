/**
 * The linter's rules, and the layers of `src/`.
 */

/**
 * The folders that each folder of `node`, `service` and `harness` may import from. `cli` and `build` may import from
 * all. docs/internals/ARCHITECTURE.md says what each is for.
 *
 * @type {Readonly<Record<string, ReadonlyArray<string>>>}
 */
const layers = {
  "node/collections": [],
  "node/text": [],
  "node/protocol": [],
  "node/runtime": ["protocol", "text"],
  "node/kv": ["runtime", "protocol"],
  "node/gossip": ["runtime", "protocol", "text"],
  "node/replication": ["gossip", "runtime", "protocol", "text"],
  "node/api": ["replication", "gossip", "runtime", "protocol", "text"],
  service: ["nats", "journal", "map", "api", "replication", "gossip", "runtime", "protocol", "text"],
  "service/nats": ["runtime", "protocol", "text", "collections"],
  "service/journal": ["runtime", "protocol", "text"],
  "service/map": ["api", "replication", "gossip", "runtime", "protocol", "text", "collections"],
  "service/http": ["map", "api", "replication", "gossip", "runtime", "protocol", "text"],
  "service/metrics": ["http", "map", "api", "replication", "gossip", "runtime", "protocol", "text"],
  "service/client": ["http", "nats", "map", "api", "replication", "gossip", "runtime", "protocol", "text"],
  "service/promises": ["nats", "journal", "map", "api", "replication", "gossip", "runtime", "protocol", "text"],
  "harness/planning": ["gossip"],
  "harness/faults": ["protocol", "text"],
  "harness/history": ["faults", "protocol"],
  "harness/checker": ["history", "faults", "map", "api", "protocol", "text", "collections"],
  "harness/world": ["history", "faults", "journal", "nats", "kv", "runtime", "protocol", "text"],
  "harness/workload": ["checker", "world", "history", "map", "api", "protocol", "text"],
  "harness/readers": ["workload", "checker", "history", "faults", "runtime", "protocol", "text"],
  "harness/drivers": [
    "workload",
    "checker",
    "world",
    "history",
    "faults",
    "nats",
    "kv",
    "runtime",
    "protocol",
    "text",
    "collections"
  ],
  "harness/programs": [
    "drivers",
    "workload",
    "checker",
    "world",
    "history",
    "map",
    "api",
    "replication",
    "gossip",
    "runtime",
    "protocol"
  ],
  "harness/report": ["drivers", "checker", "history", "faults", "protocol", "text"],
  "harness/challenge": ["report", "drivers", "workload", "checker", "world", "text"],
  "harness/comparison": ["report", "drivers", "workload", "checker", "world", "history", "runtime", "text"],
  "harness/epidemic": [
    "comparison",
    "report",
    "drivers",
    "checker",
    "world",
    "history",
    "api",
    "gossip",
    "runtime",
    "protocol",
    "text"
  ],
  "harness/search": [
    "challenge",
    "report",
    "drivers",
    "workload",
    "checker",
    "world",
    "history",
    "faults",
    "kv",
    "protocol",
    "text"
  ],
  "harness/playground": [
    "report",
    "drivers",
    "workload",
    "checker",
    "world",
    "history",
    "nats",
    "api",
    "replication",
    "gossip",
    "runtime",
    "protocol",
    "text"
  ]
}

/**
 * The folders of `src/node/runtime`, from the lowest layer to the highest. Each may import only from those before it.
 */
const runtimeLayers = [
  "environment",
  "diagnostics",
  "persistence",
  "cluster",
  "transport",
  "contract",
  "setup",
  "step",
  "backpressure",
  "loop",
  "parts",
  "process"
]

/** @param {string} folder */
const nameOf = (folder) => folder.slice(folder.indexOf("/") + 1)

const folderNames = [
  ...Object.keys(layers)
    .filter((folder) => folder !== "service")
    .map(nameOf),
  "cli",
  "build"
]

const outsideSrc = { regex: "^(\\.\\./)+(docs|test)/", message: "src/ imports nothing from docs/ or test/." }

const serviceOnlyRuntime = {
  regex: "/runtime/(cluster|persistence|transport)/",
  message: "gossip/ knows nothing of links, disks or transports. Put that code into replication/, which wraps gossip."
}

/**
 * Refuses the imports from folders that a folder may not use.
 *
 * @param {string} folder
 */
const otherFolders = (folder) => {
  const allowed = layers[folder] ?? []
  const forbidden = folderNames.filter((name) => name !== nameOf(folder) && !allowed.includes(name))
  // Only modules count: the pages also import texts from the folder build/ beside src/.
  const regex = `^(\\.\\./)+(\\w+/)?(${forbidden.join("|")})/.*\\.ts$`
  const message = `${folder}/ may import from: ${allowed.join(", ") || "no other folder"}. The table is in .oxlintrc.mjs.`
  return { regex, message }
}

/**
 * Refuses the imports from these folders beside `folder`.
 *
 * @param {string} folder
 * @param {ReadonlyArray<string>} higher
 */
const higherLayers = (folder, higher) => ({
  regex: `^(\\.\\./)+(${higher.join("|")})/`,
  message: `${folder}/ is a lower layer than: ${higher.join(", ")}. The table is in .oxlintrc.mjs.`
})

/**
 * The last override that matches a file replaces the earlier ones, so it must have all patterns of that file.
 *
 * @param {string} folder
 * @param {ReadonlyArray<{ regex: string; message: string }>} patterns
 */
const restrictImports = (folder, ...patterns) => ({
  files: [`src/${folder}/**`],
  rules: { "no-restricted-imports": ["error", { patterns: [...patterns, outsideSrc] }] }
})

export default {
  options: { reportUnusedDisableDirectives: "error" },
  plugins: ["typescript", "unicorn", "oxc", "import", "vitest"],
  categories: { correctness: "error", suspicious: "error", perf: "error" },
  rules: {
    "typescript/no-explicit-any": "error",
    "typescript/no-non-null-assertion": "error",
    "import/no-cycle": ["error", { ignoreTypes: false }],
    "no-shadow": ["error", { allow: ["it"] }],
    "vitest/expect-expect": ["error", { assertFunctionNames: ["assert*", "assert.*", "expect", "expectTypeOf"] }],
    "no-underscore-dangle": "off",
    "oxc/no-map-spread": "off",
    "unicorn/consistent-function-scoping": "off"
  },
  overrides: [
    // These stand-alone programs share one preamble, of which each uses a part.
    { files: ["test/tools/search/nodes/*"], rules: { "no-unused-vars": "off", "no-shadow": "off" } },
    {
      files: ["src/**"],
      rules: {
        "no-console": "error",
        "no-restricted-globals": [
          "error",
          "process",
          "Date",
          "performance",
          "setTimeout",
          "setInterval",
          "setImmediate"
        ],
        "no-restricted-properties": ["error", { object: "Math", property: "random", message: "Use effect/Random." }],
        "no-restricted-imports": ["error", { patterns: [outsideSrc] }]
      }
    },
    // The shim replaces these globals inside the process of a node, where there is no Effect.
    {
      files: ["src/harness/drivers/lockstep/shims/**"],
      rules: { "no-restricted-globals": "off", "no-restricted-properties": "off" }
    },
    ...Object.keys(layers).map((folder) => restrictImports(folder, otherFolders(folder))),
    ...runtimeLayers
      .slice(0, -1)
      .map((name, index) =>
        restrictImports(
          `node/runtime/${name}`,
          otherFolders("node/runtime"),
          higherLayers(name, runtimeLayers.slice(index + 1))
        )
      ),
    restrictImports("node/gossip", otherFolders("node/gossip"), serviceOnlyRuntime),
    restrictImports(
      "node/gossip/primitives",
      otherFolders("node/gossip"),
      serviceOnlyRuntime,
      higherLayers("primitives", ["transitions"])
    ),
    restrictImports("cli/node", higherLayers("node", ["flags"]))
  ]
}
