// @ts-nocheck -- typedoc is not installed, so nobody knows its types here.
/**
 * How typedoc makes `docs/reference` of the doc comments of the public modules.
 */
import manifest from "../../../package.json" with { type: "json" }

/** The public path of each module, by its file in `src`. Of two paths for one file, the first counts: the other is an alias. */
const paths = new Map()
for (const [path, file] of Object.entries(manifest.exports)) {
  const module = /^\.\/dist\/lib\/(.+)\.js$/.exec(file)?.[1]
  if (module !== undefined && path !== "." && !paths.has(module)) paths.set(module, path.slice(2))
}

/** Names each page after the path that users import, wherever the file lies. */
const publicPaths = (app) => {
  app.converter.on("resolveBegin", ({ project }) => {
    for (const module of project.children) module.name = paths.get(module.name)
  })
}

/**
 * Shows what a service can do. Its class extends `Context.Service<…, { … }>()`, and typedoc would print that type without the
 * comments in it. Nobody calls the constructor of a service.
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

export default {
  plugin: ["typedoc-plugin-markdown", publicPaths, services],
  entryPoints: [...paths.keys()].map((module) => `../../../src/${module}.ts`),
  tsconfig: "../../../src/build/tsconfig.lib.json",
  out: "../../../docs/reference",
  name: "Reference",
  readme: "none",
  outputFileStrategy: "modules",
  hidePageHeader: true,
  hideBreadcrumbs: true,
  useCodeBlocks: true,
  parametersFormat: "table",
  disableSources: true,
  excludeExternals: true,
  excludeTags: ["@since"],
  // Types of internal modules are named but not described.
  validation: { notExported: false },
  treatWarningsAsErrors: true
}
