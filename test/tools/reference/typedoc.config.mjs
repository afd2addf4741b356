// @ts-nocheck -- typedoc is not installed, so its types are not available.
/** The typedoc configuration that generates a site in `api/` from the doc comments of the public modules. */
import manifest from "../../../package.json" with { type: "json" }

/** The public path of each module, by its file in `src`. If a file has two paths, the second is an alias. */
const paths = new Map()
for (const [path, file] of Object.entries(manifest.exports)) {
  const module = /^\.\/dist\/lib\/(.+)\.js$/.exec(file)?.[1]
  if (module !== undefined && path !== "." && !paths.has(module)) paths.set(module, path.slice(2))
}

/** Names each page after the import path, not after the source file. */
const publicPaths = (app) => {
  app.converter.on("resolveBegin", ({ project }) => {
    for (const module of project.children) module.name = paths.get(module.name)
  })
}

/**
 * Documents the members of a service. Its class extends `Context.Service<…, { … }>()`, and typedoc would print that
 * type without its comments. The constructor is hidden, because it is never called.
 */
const services = (app) => {
  app.converter.on("resolveBegin", ({ project }) => {
    for (const service of Object.values(project.reflections)) {
      const shape = service.extendedTypes?.find(({ name }) => name === "Shape")
      if (shape === undefined) continue
      const constructor = service.getChildByName("constructor")
      if (constructor !== undefined) project.removeReflection(constructor)
      const { declaration } = shape.typeArguments[1]
      if (declaration === undefined) continue
      service.extendedTypes = undefined
      for (const member of declaration.children ?? []) {
        member.parent = service
        service.addChild(member)
      }
    }
  })
}

/** The name of a type, also inside `Pick<…>` or an intersection; undefined for an anonymous type. */
const nameOf = (type) =>
  type.name === "Pick" ? nameOf(type.typeArguments[0]) : type.types ? nameOf(type.types[0]) : type.name

/**
 * Names the parameters that the source destructures, which typedoc calls `__namedParameters`. A `@param` in the doc
 * comment gives the name. Otherwise the type does: a `History` is `history`, and `KafkaOptions` are `options`.
 */
const parameterNames = (app) => {
  app.converter.on("resolveEnd", ({ project }) => {
    for (const parameter of Object.values(project.reflections).filter(({ name }) => name === "__namedParameters")) {
      const name = nameOf(parameter.type)?.replace(/^\w+Options$/, "Options")
      if (name === undefined) app.logger.warn(`${parameter.getFriendlyFullName()} needs a @param, or a name`)
      else parameter.name = name[0].toLowerCase() + name.slice(1)
    }
  })
}

export default {
  plugin: [publicPaths, services, parameterNames],
  entryPoints: [...paths.keys()].map((module) => `../../../src/${module}.ts`),
  tsconfig: "../../../src/build/tsconfig.lib.json",
  // typedoc needs TypeScript 6, which lacks some types of ES2026. `npm run check` checks the types.
  skipErrorChecking: true,
  out: "../../../api",
  name: "maelstrom-gossip",
  readme: "none",
  disableSources: true,
  excludeExternals: true,
  excludeTags: ["@since"],
  // Types of internal modules are named but not described.
  validation: { notExported: false },
  treatWarningsAsErrors: true
}
