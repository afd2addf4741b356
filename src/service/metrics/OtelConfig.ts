/**
 * OpenTelemetry's environment variables, read as its specification says: an empty value counts as unset, enums are
 * case-insensitive, and an invalid value is ignored with a warning. Nothing here can fail. Quotes around a value, which
 * an env file may keep, are dropped.
 *
 * https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Stray from "../../node/text/Stray.ts"

/** How metrics are sent to a collector. */
export interface OtelConfig {
  readonly url: string
  readonly protocol: "http/protobuf" | "http/json"
  readonly headers: Readonly<Record<string, string>>
  readonly compression: "gzip" | "none"
  readonly temporality: "cumulative" | "delta"
  readonly intervalMs: number
  /** The limit for one export, with its retries. */
  readonly timeoutMs: number
  /** Paths of PEM files. */
  readonly tls: Readonly<Record<"ca" | "cert" | "key", string | undefined>>
  /** The resource attributes that the user has set, `service.name` among them. */
  readonly attributes: Readonly<Record<string, string>>
}

/** A kind of value. `parse` returns undefined for an invalid one. */
interface Kind<A> {
  readonly expected: string
  readonly parse: (text: string) => A | undefined
}

const anyText: Kind<string> = { expected: "text", parse: (text) => text }

const oneOf = <const A extends string>(...choices: ReadonlyArray<A>): Kind<A> => ({
  expected: choices.join(" or "),
  parse: (text) => choices.find((choice) => choice === text.toLowerCase())
})

const maxMilliseconds = 2 ** 31 - 1

const milliseconds = (minimum: number): Kind<number> => ({
  expected: `an integer from ${minimum} to ${maxMilliseconds} (milliseconds)`,
  parse: (text) =>
    /^\d+$/.test(text) && Number(text) >= minimum && Number(text) <= maxMilliseconds ? Number(text) : undefined
})

/** An HTTP URL. Parsing appends `path` to the URL's path. */
const httpUrl = (path: string): Kind<string> => ({
  expected: "a URL that begins with http:// or https://",
  parse: (text) => {
    if (!/^https?:\/\//i.test(text) || !URL.canParse(text)) return undefined
    const url = new URL(text)
    if (path !== "") url.pathname = url.pathname.replace(/\/?$/, path)
    return url.href
  }
})

const parsePair = (text: string): readonly [string, string] | undefined => {
  const at = text.indexOf("=")
  const decode = (part: string) => Result.getOrUndefined(Result.try(() => decodeURIComponent(part.trim())))
  const name = decode(text.slice(0, Math.max(0, at)))
  const value = decode(text.slice(at + 1))
  return name && value !== undefined ? [name, value] : undefined
}

/** `name=value,name=value`. One invalid pair invalidates all. */
const pairs = (isValid: (name: string, value: string) => boolean): Kind<Record<string, string>> => ({
  expected: "name=value pairs, percent-encoded and separated by commas",
  parse: (text) => {
    const all = text.split(",").flatMap((pair) => (pair.trim() === "" ? [] : [parsePair(pair)]))
    const valid = all.filter((pair) => pair !== undefined).filter(([name, value]) => isValid(name, value))
    return valid.length === all.length ? Object.fromEntries(valid) : undefined
  }
})

const attributePairs = pairs(() => true)

const headerPairs = pairs((name, value) => /^[\w!#$%&'*+.^`|~-]+$/.test(name) && /^[\t -~\x80-\xff]*$/.test(value))

/** Reads a variable. A warning never shows its value, which may be a secret. */
const read = Effect.fnUntraced(function* <A>(name: string, { expected, parse }: Kind<A>) {
  const text = Stray.strip(yield* Effect.orElseSucceed(Config.String(name), () => ""))
  if (text === "") return undefined
  const value = parse(text)
  if (value === undefined) yield* Effect.logWarning(`${name} is ignored: it must be ${expected}`)
  return value
})

/** Reads an option of the OTLP exporter. Its variable for metrics overrides that for all signals. */
const readOption = Effect.fnUntraced(function* <A>(option: string, kind: Kind<A>, forAllSignals: Kind<A> = kind) {
  return (
    (yield* read(`OTEL_EXPORTER_OTLP_METRICS_${option}`, kind)) ??
    (yield* read(`OTEL_EXPORTER_OTLP_${option}`, forAllSignals))
  )
})

/** The specification's exporters that are not supported. Naming only these turns OTLP off. */
const otherExporters = new Set(["prometheus", "console", "logging", "otlp/stdout"])

const isOtlpSelected = Effect.gen(function* () {
  const list = (yield* read("OTEL_METRICS_EXPORTER", anyText)) ?? ""
  const names = list.toLowerCase().match(/[^\s,]+/g) ?? []
  const ignored = names.filter((name) => name !== "otlp" && name !== "none")
  if (ignored.length > 0) {
    const hint = "it takes otlp or none, and --metrics-port serves Prometheus"
    yield* Effect.logWarning(`OTEL_METRICS_EXPORTER: ${ignored.join()} is ignored: ${hint}`)
  }
  if (names.some((name) => name === "none")) return false
  return names.some((name) => name === "otlp") || !names.some((name) => otherExporters.has(name))
})

/** Reads the configuration; undefined if the variables name no collector or turn the export off. */
export const load: Effect.Effect<OtelConfig | undefined> = Effect.gen(function* () {
  if ((yield* read("OTEL_SDK_DISABLED", oneOf("true", "false"))) === "true" || !(yield* isOtlpSelected))
    return undefined
  const url = yield* readOption("ENDPOINT", httpUrl(""), httpUrl("/v1/metrics"))
  if (url === undefined) return undefined
  const temporality = yield* read(
    "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE",
    oneOf("cumulative", "delta", "lowmemory")
  )
  const timeouts = [
    (yield* readOption("TIMEOUT", milliseconds(0))) ?? 10_000,
    (yield* read("OTEL_METRIC_EXPORT_TIMEOUT", milliseconds(0))) ?? 30_000
  ]
  const serviceName = yield* read("OTEL_SERVICE_NAME", anyText)
  return {
    url,
    protocol: (yield* readOption("PROTOCOL", oneOf("http/protobuf", "http/json"))) ?? "http/protobuf",
    headers: (yield* readOption("HEADERS", headerPairs)) ?? {},
    compression: (yield* readOption("COMPRESSION", oneOf("gzip", "none"))) ?? "none",
    // For counters and histograms, lowmemory means delta.
    temporality: temporality === undefined || temporality === "cumulative" ? "cumulative" : "delta",
    intervalMs: (yield* read("OTEL_METRIC_EXPORT_INTERVAL", milliseconds(1))) ?? 60_000,
    // A timeout of 0 means no limit.
    timeoutMs: Math.min(maxMilliseconds, ...timeouts.filter((timeoutMs) => timeoutMs > 0)),
    tls: {
      ca: yield* readOption("CERTIFICATE", anyText),
      cert: yield* readOption("CLIENT_CERTIFICATE", anyText),
      key: yield* readOption("CLIENT_KEY", anyText)
    },
    attributes: {
      ...(yield* read("OTEL_RESOURCE_ATTRIBUTES", attributePairs)),
      ...(serviceName === undefined ? {} : { "service.name": serviceName })
    }
  }
})
