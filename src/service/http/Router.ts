/**
 * Finds the endpoint that a request names, and decodes its key and its query with that endpoint's schemas.
 *
 * A key is all that follows its resource's path, percent-decoded once. Effect's router would end it at `/` or `;`, and
 * take bad escapes in a query as they are.
 */
import type * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as SchemaAST from "effect/SchemaAST"
import type * as Scope from "effect/Scope"
import * as HttpApi from "effect/http-api/HttpApi"
import type * as HttpApiEndpoint from "effect/http-api/HttpApiEndpoint"
import * as Issue from "../../node/protocol/Issue.ts"
import { api } from "./Api.ts"
import type { Exchange } from "./Connections.ts"
import { BadRequest, MethodNotAllowed, NotFound, type Problem, type Unavailable } from "./Problems.ts"
import type { Response } from "./Responses.ts"

type Groups = (typeof api)["groups"]

/**
 * A handler gets what its endpoint declares, and may fail only as that declares. Its scope lasts until the response has
 * ended.
 */
type HandlerOf<Endpoint> =
  Endpoint extends Readonly<Record<"~Params" | "~Query" | "~Error", { readonly Type: unknown }>>
    ? (request: {
        readonly params: Endpoint["~Params"]["Type"]
        readonly query: Endpoint["~Query"]["Type"]
        readonly exchange: Exchange
      }) => Effect.Effect<
        Response,
        BadRequest | Unavailable | Extract<Endpoint["~Error"]["Type"], Problem>,
        Scope.Scope
      >
    : never

/** A handler for each endpoint of a group of the API. */
export type Handlers<Group extends keyof Groups> = {
  readonly [Name in keyof Groups[Group]["endpoints"]]: HandlerOf<Groups[Group]["endpoints"][Name]>
}

/** An endpoint with its handler. */
export interface Route {
  readonly group: keyof Groups
  readonly name: keyof (Handlers<"map"> & Handlers<"set"> & Handlers<"node">)
  readonly method: string
  /** As the API declares it: `/v1/keys/:key`. */
  readonly path: string
  readonly takesBody: boolean
  /** Decodes the target, and returns the call of the handler. */
  readonly prepare: (
    target: Target,
    exchange: Exchange
  ) => Result.Result<() => Effect.Effect<Response, Problem, Scope.Scope>, BadRequest>
}

/** The parts of a request's target, still encoded. */
export interface Target {
  /** The host of an absolute URL, as sent to a proxy. It overrides `Host`. */
  readonly authority: string | undefined
  /** The path with its key replaced by `:key`, as the API declares it. */
  readonly path: string
  readonly key: string | undefined
  readonly query: string
}

/** Splits a request's target. */
export const split = (url: string): Target => {
  const [, authority, base, rest = "", query = ""] =
    /^(?:https?:\/\/([^/?]*))?(\/v1\/\w+\/)?([^?]*)\??(.*)$/is.exec(url) ?? []
  return base === undefined
    ? { authority, path: rest, key: undefined, query }
    : { authority, path: `${base}:key`, key: rest, query }
}

const badRequest = (detail: string): Result.Result<never, BadRequest> => Result.fail(new BadRequest({ detail }))

/** Node refuses a URL with unescaped bytes beyond ASCII, so a text without `%` needs no decoding. */
const percentDecode = (encoded: string, name: string): Result.Result<string, BadRequest> => {
  if (!encoded.includes("%")) return Result.succeed(encoded)
  return Result.try({
    try: () => decodeURIComponent(encoded),
    catch: () => new BadRequest({ detail: `${name}: must be percent-encoded UTF-8; a percent sign is %25` })
  })
}

type Decode<A> = (encoded: A) => Result.Result<unknown, BadRequest>

const decoderOf = (schema: Schema.Top): Decode<unknown> => {
  // The API's schemas need no services, but reflection has lost their types.
  const decode = Schema.decodeUnknownResult(schema as Schema.Decoder<unknown>)
  return (input) => Result.mapError(decode(input), ({ issue }) => new BadRequest({ detail: Issue.format(issue) }))
}

const paramsDecoder = ({ params }: HttpApiEndpoint.Top): Decode<string | undefined> => {
  const decode = decoderOf(params ?? Schema.Unknown)
  return (encoded) => {
    if (encoded === undefined) return Result.void
    if (encoded === "") return badRequest("key: is empty; GET /v1/keys lists the keys")
    return Result.flatMap(percentDecode(encoded, "key"), (key) => decode({ key }))
  }
}

const queryDecoder = ({ query: schema = Schema.Struct({}) }: HttpApiEndpoint.Top): Decode<string> => {
  const names = (SchemaAST.isObjects(schema.ast) ? schema.ast.propertySignatures : []).map(({ name }) => String(name))
  const decode = decoderOf(Schema.toCodecArrayFromSingle(schema))
  const empty = decode({})
  return (query) => {
    if (query === "") return empty
    const fields: Record<string, string | ReadonlyArray<string>> = {}
    for (const pair of query.split("&").filter((text) => text !== "")) {
      const [, name = "", encoded = ""] = /^([^=]*)=?(.*)$/s.exec(pair) ?? []
      if (!names.includes(name)) {
        return badRequest(
          `unknown query parameter ${JSON.stringify(name)}; this request takes ${names.join(", ") || "none"}. In a key, "?" is %3F`
        )
      }
      const value = percentDecode(encoded.replaceAll("+", " "), name)
      if (Result.isFailure(value)) return value
      const earlier = fields[name]
      fields[name] = earlier === undefined ? value.success : [earlier, value.success].flat()
    }
    return decode(fields)
  }
}

/** The routes of a server. */
export interface Router {
  readonly routes: ReadonlyArray<Route>
  readonly find: (method: string, target: Target) => Result.Result<Route, MethodNotAllowed | NotFound>
  /** The methods that a target's resource takes, as the header `Allow` lists them. */
  readonly allowedMethods: (target: Target) => string
}

type AnyHandler = (request: {
  readonly params: unknown
  readonly query: unknown
  readonly exchange: Exchange
}) => Effect.Effect<Response, Problem, Scope.Scope>

/** HAProxy's health check uses OPTIONS unless it is told otherwise. */
const methodsOf = ({ method, name }: Route): ReadonlyArray<string> => {
  if (name === "alive" || name === "ready" || name === "readable") return ["GET", "HEAD", "OPTIONS"]
  return method === "GET" ? ["GET", "HEAD"] : [method]
}

/** Makes a route for each endpoint of the API. */
export const make = (handlers: Handlers<"map"> & Handlers<"set"> & Handlers<"node">): Router => {
  const routes: Array<Route> = []
  HttpApi.reflect(api, {
    onGroup: () => undefined,
    onEndpoint: ({ endpoint, group }) => {
      // Reflection has lost the types by which `Handlers` ties each handler to its endpoint.
      const name = endpoint.identifier as Route["name"]
      const handle = handlers[name] as AnyHandler
      const decodeParams = paramsDecoder(endpoint)
      const decodeQuery = queryDecoder(endpoint)
      routes.push({
        group: group.identifier as Route["group"],
        name,
        method: endpoint.method,
        path: endpoint.path,
        takesBody: endpoint.payload.size > 0,
        prepare: (target, exchange) =>
          Result.flatMap(decodeParams(target.key), (params) =>
            Result.map(decodeQuery(target.query), (query) => () => handle({ params, query, exchange }))
          )
      })
    }
  })

  const byPath = new Map<string, Map<string, Route>>()
  for (const route of routes) {
    const byMethod = byPath.getOrInsertComputed(route.path, () => new Map())
    for (const method of methodsOf(route)) byMethod.set(method, route)
  }
  const allowedMethods = ({ path }: Target): string => [...(byPath.get(path)?.keys() ?? [])].join(", ")

  return {
    routes,
    allowedMethods,
    find: (method, target) => {
      const route = byPath.get(target.path)?.get(method)
      if (route !== undefined) return Result.succeed(route)
      return Result.fail(
        byPath.has(target.path)
          ? new MethodNotAllowed({ detail: `this path takes ${allowedMethods(target)}` })
          : new NotFound({ detail: "no such path; /openapi.json lists them all" })
      )
    }
  }
}
