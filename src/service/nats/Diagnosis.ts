/**
 * Explains why an attempt to connect has failed, in terms of the settings that the user can change. The errors of
 * OpenSSL and of the NATS client only describe the symptom.
 */
import * as Stray from "../../node/text/Stray.ts"
import type { Endpoint } from "./Endpoints.ts"
import type { Options } from "./Options.ts"
import { ServerError } from "./ServerError.ts"

/** The cause is a file, a password or a certificate rather than the network, so waiting is unlikely to help. */
export class Misconfiguration extends Error {}

/** The server's certificate is for another name. */
export class WrongName extends Misconfiguration {}

/** The attempt began with the TLS handshake, and the server answered with unencrypted text. */
export class NotTlsFirst extends Misconfiguration {}

/** The server accepted the connection, and closed it without having sent a byte. */
export class ClosedWithoutGreeting extends Error {}

/** The resolver has not answered the lookup of the server's host name in time. */
export class LookupTimeout extends Error {
  override readonly name = "LookupTimeout"
}

/** Whether an attempt failed because of the configuration. */
export const isMisconfiguration = (error: unknown): boolean => error instanceof Misconfiguration

/** Whether the server refused an attempt for a reason that may pass, such as its connection limit. */
export const isTransientServerError = (error: unknown): boolean => error instanceof ServerError

/** Whether an error says more than that the server is unreachable. */
export const hasKnownCause = (error: unknown): boolean =>
  isMisconfiguration(error) || isTransientServerError(error) || error instanceof LookupTimeout

/** An attempt that has failed. */
export interface Attempt {
  readonly endpoint: Endpoint
  readonly options: Options
  /** How many bytes the server has sent; undefined if it has not accepted the connection. */
  readonly bytesRead: number | undefined
}

/** The code of an error or of its cause, such as `ECONNREFUSED`. It is empty if there is none. */
export const codeOf = (error: unknown): string => {
  if (!(error instanceof Error)) return ""
  return "code" in error ? String(error.code) : codeOf(error.cause)
}

/** Whether the server answered a TLS handshake with unencrypted text. Node 26.0 takes it for too long a packet. */
export const isNotTls = (error: unknown): boolean =>
  codeOf(error) === "ERR_SSL_WRONG_VERSION_NUMBER" || codeOf(error) === "ERR_SSL_PACKET_LENGTH_TOO_LONG"

/**
 * The readable text of an error. OpenSSL's `message` begins with memory addresses and ends with source locations, so
 * its `reason` is preferred.
 */
const textOf = (error: Error): string => ("reason" in error ? String(error.reason) : error.message.trim())

const clientCertificateProblem = (tls: Options["tls"]): string =>
  tls?.certificate === undefined
    ? "wants a client certificate (--tlscert and --tlskey, NATS_CERT and NATS_KEY)"
    : `refuses the client certificate in ${tls.certificate}`

const explainTls = (code: string, text: string, { endpoint, options: { tls } }: Attempt): Error => {
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    const host = endpoint.address.replaceAll(/[[\]]|:\d+$/g, "")
    const advice = endpoint.tlsNames.includes(host)
      ? ""
      : "; its address came from an unencrypted INFO, so its certificate must be for a configured name: if the server is one of yours, add it to --nats or NATS_URL"
    return new WrongName(`the server's certificate is for another name: ${text}${advice}`)
  }
  if (/SELF_SIGNED|^UNABLE_TO_|^CERT_SIGNATURE/.test(code)) {
    const advice =
      tls?.ca === undefined
        ? "name its CA (--tlsca, NATS_CA)"
        : `${tls.ca} is not its CA, or an intermediate certificate is missing`
    return new Misconfiguration(`the server's certificate is not trusted: ${text}; ${advice}`)
  }
  if (/ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(code))
    return new Misconfiguration(`${text}: the server ${clientCertificateProblem(tls)}`)
  return new Misconfiguration(`the TLS handshake has failed: ${text}`)
}

const explainSilence = (error: Error, { options }: Attempt): Error => {
  const advice =
    options.tlsFirst === true ? "" : "; if it expects the TLS handshake first, use --tlsfirst or NATS_TLSFIRST"
  const message = `the server accepts the connection and sends nothing, so this may not be its port for clients${advice}`
  return error.name === "TimeoutError" ? new Error(`timed out: ${message}`) : new ClosedWithoutGreeting(message)
}

/**
 * Names any stray characters in the login, such as a line end or quotes. They are not stripped before sending, because
 * the server may have read its copy of the login from the same secret.
 */
const explainLogin = ({ endpoint: { login } }: Attempt): string =>
  (Stray.isIn(login?.user ?? "") ? `; the user or token (NATS_USER) has ${Stray.description}` : "") +
  (Stray.isIn(login?.password ?? "") ? `; the password (NATS_PASSWORD) has ${Stray.description}` : "")

/** Replaces an error of the NATS client with an error that names the cause, if the cause is known. */
export const explain = (error: unknown, attempt: Attempt): unknown => {
  if (!(error instanceof Error)) return error
  const { bytesRead, endpoint, options } = attempt
  const code = codeOf(error)
  const text = textOf(error)
  if (isNotTls(error)) {
    // Without `tlsFirst`, the greeting has offered TLS. The text was then an `-ERR`, whose cause may pass.
    return options.tlsFirst === true
      ? new NotTlsFirst("the server does not begin with a TLS handshake; leave out --tlsfirst and NATS_TLSFIRST")
      : new Error(`the TLS handshake has failed: ${text}`)
  }
  if (/CERT|^ERR_(?:SSL|TLS|OSSL)_|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$/.test(code))
    return explainTls(code, text, attempt)
  if (bytesRead === 0) return explainSilence(error, attempt)
  // The NATS client has no error codes for the remaining cases, so they are recognised by their text.
  if (/does not support 'tls'/.test(text)) {
    const advice =
      options.tlsFirst === true
        ? "behind a proxy that ends TLS, it needs tls {} and allow_non_tls"
        : "tls:// and every TLS option require it"
    return new Misconfiguration(`the server does not offer TLS; ${advice}`)
  }
  if (/authorization violation|authentication (expired|revoked)|does not support/i.test(text)) {
    const isAnonymous = endpoint.login === undefined && options.credentials === undefined
    const certificate = options.tls?.certificate
    const mapping = certificate === undefined ? "" : `, and the server maps none to the certificate in ${certificate}`
    const missing = options.password
      ? "there is a password (NATS_PASSWORD), but no user (NATS_USER)"
      : "no user was given (in the URL, NATS_USER and NATS_PASSWORD, or --creds)"
    const advice = `; ${missing}${mapping}`
    return new Misconfiguration(text + (isAnonymous ? advice : explainLogin(attempt)))
  }
  if (error.name === "ProtocolError") return new ServerError(text)
  // A server that refuses a client certificate closes the connection at once. The TCP reset often arrives before the
  // TLS alert that gives the reason.
  const isBrokenOff = endpoint.requiresTls && bytesRead !== undefined && /^(ECONNRESET|EPIPE)$/.test(code)
  return isBrokenOff
    ? new Error(`${text}: the server has broken off the handshake; perhaps it ${clientCertificateProblem(options.tls)}`)
    : error
}

/** Whether an error of the NATS client may be only a symptom of a refusal that the client has not read. */
export const mayHideServerError = (error: unknown, attempt: Attempt): boolean => {
  if (isNotTls(error)) return true
  const cause = explain(error, attempt)
  const isTimeout = error instanceof Error && error.name === "TimeoutError"
  return !isTimeout && attempt.bytesRead !== 0 && !isMisconfiguration(cause) && !isTransientServerError(cause)
}
