/**
 * The OpenAPI document: what `HttpApi` generates, plus the headers, statuses and authentication that the server adds to
 * every endpoint.
 */
import * as Record from "effect/Record"
import * as OpenApi from "effect/http-api/OpenApi"
import { api } from "./Api.ts"

type Operation = OpenApi.OpenAPISpecOperation

const header = (description: string, type: string) => ({ description, required: true, schema: { type } })

const headersOf = (status: string) => ({
  "gossip-current": header("False if the node may lack writes that its cluster has", "boolean"),
  ...(status === "401" ? { "www-authenticate": header("Bearer", "string") } : {}),
  ...(status === "503" ? { "retry-after": header("In seconds", "integer") } : {})
})

/**
 * Gives a parameter or a header its logical type, such as integer, for generated clients. `HttpApi` would describe it
 * as a string.
 */
const withContentType = <A extends { readonly schema?: object }>(field: A): A => {
  const { contentSchema, ...schema }: { readonly contentSchema?: object } = field.schema ?? {}
  return contentSchema === undefined ? field : { ...field, schema: { ...schema, ...contentSchema } }
}

/** Every GET may be conditional. */
const conditional = (operation: Operation): Operation => ({
  ...operation,
  responses: {
    304: { description: "Not Modified" },
    412: {
      description: "Precondition Failed",
      content: { "application/problem+json": { schema: { type: "object" } } }
    },
    ...operation.responses
  }
})

const complete = (operation: Operation, needsToken: boolean) => ({
  ...operation,
  security: needsToken ? [{ bearer: [] }] : [],
  parameters: operation.parameters.map(withContentType),
  responses: Object.fromEntries(
    Object.entries(operation.responses).map(([status, response]) => [
      status,
      { ...response, headers: { ...Record.map(response.headers ?? {}, withContentType), ...headersOf(status) } }
    ])
  )
})

/** The document of a server. */
export const make = (version: string, needsToken: boolean): Readonly<Record<string, unknown>> => {
  const { components, info, paths, ...rest } = OpenApi.fromApi(api)
  return {
    ...rest,
    info: { ...info, version },
    servers: [{ url: "/" }],
    paths: Record.map(paths, (item) =>
      Record.map(
        { get: item.get && conditional(item.get), put: item.put, post: item.post, delete: item.delete },
        (operation) => (operation === undefined ? undefined : complete(operation, needsToken))
      )
    ),
    components: { ...components, securitySchemes: { bearer: { type: "http", scheme: "bearer" } } }
  }
}
