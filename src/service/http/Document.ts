/**
 * The OpenAPI document: what `HttpApi` generates, and what the server does around every endpoint.
 */
import * as Record from "effect/Record"
import * as OpenApi from "effect/http-api/OpenApi"
import { api } from "./Api.ts"

const header = (description: string) => ({ description, required: true, schema: { type: "string" } })

const headersOf = (operation: OpenApi.OpenAPISpecOperation, status: number) => {
  if (status === 401) return { "www-authenticate": header("Bearer") }
  if (status === 503) return { "retry-after": header("In seconds") }
  if (status >= 400 || operation.tags.includes("node")) return {}
  return { "gossip-current": header("`false` if the node may lack writes that its cluster has, and otherwise `true`") }
}

const complete = (operation: OpenApi.OpenAPISpecOperation, needsToken: boolean) => ({
  ...operation,
  security: needsToken ? [{ bearer: [] }] : [],
  responses: Object.fromEntries(
    Object.entries(operation.responses).map(([status, response]) => [
      status,
      { ...response, headers: { ...response.headers, ...headersOf(operation, Number(status)) } }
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
      Record.map({ get: item.get, put: item.put, post: item.post, delete: item.delete }, (operation) =>
        operation === undefined ? undefined : complete(operation, needsToken)
      )
    ),
    components: { ...components, securitySchemes: { bearer: { type: "http", scheme: "bearer" } } }
  }
}
