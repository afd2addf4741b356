/**
 * The target of a request: which resource it names, with which key and parameters.
 *
 * A key is all that follows its resource's path, percent-decoded once. The router would end it at `/` or `;`, and take bad escapes in a query
 * as they are. So it gets the target in a canonical form, and only one that an endpoint takes.
 */
import * as Result from "effect/Result"
import * as SchemaAST from "effect/SchemaAST"
import * as HttpApi from "effect/http-api/HttpApi"
import { api } from "./Api.ts"
import { BadRequest, MethodNotAllowed, NotFound } from "./Problems.ts"

/** By path and method, the names of an endpoint's query parameters. */
const resources = new Map<string, Map<string, ReadonlyArray<string>>>()

HttpApi.reflect(api, {
  onGroup: () => undefined,
  onEndpoint: ({ endpoint: { method, path, query } }) => {
    const fields = query !== undefined && SchemaAST.isObjects(query.ast) ? query.ast.propertySignatures : []
    const names = fields.map(({ name }) => String(name))
    const methods = resources.get(path) ?? new Map<string, ReadonlyArray<string>>()
    resources.set(path, methods.set(method, names))
    if (method === "GET") methods.set("HEAD", names)
  }
})

interface Parts {
  /** As the API declares it. */
  readonly path: string
  /** Still encoded; undefined if the path has none. */
  readonly key: string | undefined
  readonly query: string
}

const split = (target: string): Parts => {
  // A request through a proxy has the scheme and the host before its path.
  const [, path = "", query = ""] = /^(?:https?:\/\/[^/?]*)?([^?]*)\??(.*)$/is.exec(target) ?? []
  const [, base, key] = /^(\/v1\/\w+\/)(.*)$/s.exec(path) ?? []
  return { path: base === undefined ? path : `${base}:key`, key, query }
}

/** Node either refuses unescaped bytes beyond ASCII or, in older versions, hands them over as Latin-1. */
const decode = (encoded: string, name: string): Result.Result<string, BadRequest> =>
  Result.try({
    try: () => decodeURIComponent(encoded.replaceAll(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)),
    catch: () => new BadRequest({ detail: `${name}: must be percent-encoded UTF-8; a percent sign is %25` })
  })

const canonicalPath = ({ key, path }: Parts): Result.Result<string, BadRequest> => {
  if (key === undefined) return Result.succeed(path)
  if (key === "") return Result.fail(new BadRequest({ detail: "key: is empty; GET /v1/keys lists the keys" }))
  return Result.map(decode(key, "key"), (decoded) => path.replace(":key", encodeURIComponent(decoded)))
}

const canonicalParameter = (pair: string, names: ReadonlyArray<string>): Result.Result<string, BadRequest> => {
  const [, name = "", value = ""] = /^([^=]*)=?(.*)$/s.exec(pair) ?? []
  if (!names.includes(name)) {
    const known = names.length === 0 ? "none" : names.join(", ")
    const detail = `unknown query parameter ${JSON.stringify(name)}; this request takes ${known}. In a key, "?" is %3F`
    return Result.fail(new BadRequest({ detail }))
  }
  return Result.map(decode(value.replaceAll("+", " "), name), (decoded) => `${name}=${encodeURIComponent(decoded)}`)
}

/** The methods that a target's resource takes, as the header `Allow` lists them. */
export const allowedMethods = (target: string): string =>
  [...(resources.get(split(target).path)?.keys() ?? [])].join(", ")

/** The target as the router is to get it, or why no endpoint takes it. */
export const resolve = (
  method: string,
  target: string
): Result.Result<string, BadRequest | MethodNotAllowed | NotFound> => {
  const parts = split(target)
  const methods = resources.get(parts.path)
  if (methods === undefined) return Result.fail(new NotFound({ detail: "no such path; /openapi.json lists them all" }))
  const names = methods.get(method)
  if (names === undefined)
    return Result.fail(new MethodNotAllowed({ detail: `this path takes ${allowedMethods(target)}` }))
  const pairs = parts.query.split("&").filter((pair) => pair !== "")
  return Result.map(
    Result.all([canonicalPath(parts), ...pairs.map((pair) => canonicalParameter(pair, names))]),
    ([path, ...parameters]) => (parameters.length === 0 ? path : `${path}?${parameters.join("&")}`)
  )
}
