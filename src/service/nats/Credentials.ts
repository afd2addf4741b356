/**
 * Reads the credentials and the TLS files: those that authenticate the client, and the CA that verifies the server.
 *
 * Such files pass through editors, mail and secret stores, which change their line ends, indentation and encoding. The
 * readers here accept all such changes. An error names the file, but never quotes its content.
 */
import { createPrivateKey, X509Certificate } from "node:crypto"
import { readFile } from "node:fs/promises"
import type { Authenticator } from "@nats-io/transport-node"
import * as Encoding from "../../node/text/Encoding.ts"
import * as ClientPackage from "./ClientPackage.ts"
import { Misconfiguration } from "./Diagnosis.ts"
import type { Options } from "./Options.ts"

const invalid = (file: string, reason: string) => new Misconfiguration(`${file}: ${reason}`)

/**
 * Runs a parser, and replaces its error with `reason`. The original error may be cryptic OpenSSL output, or may quote a
 * secret.
 */
const parseOr = <A>(parse: () => A, file: string, reason: string): A => {
  try {
    return parse()
  } catch {
    throw invalid(file, reason)
  }
}

const readBytes = (file: string): Promise<Buffer> =>
  readFile(file).catch((error: Error) => Promise.reject(invalid(file, error.message)))

/** The lines that are not blank, without the white space around them. */
const linesOf = (bytes: Buffer): ReadonlyArray<string> =>
  Encoding.decode(bytes)
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => line !== "")

const isSeed = (text: string): boolean => /^S[A-Z2-7]{57}$/.test(text)

/**
 * The content of each block, between the lines of dashes that open and close it. Its lines are joined, because a long
 * line may have been wrapped.
 */
const blocksOf = (lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines
    .join("\n")
    .split(/^-{3,}.*-{3,}$/m)
    .filter((_, index) => index % 2 === 1)
    .map((block) => block.replaceAll("\n", ""))

/** Reads a `.creds` file, which has a user's JWT and NKey seed, or a file with such a seed alone. */
export const readCredentials = async (file: string): Promise<Authenticator> => {
  const { jwtAuthenticator, nkeyAuthenticator, nkeys } = await ClientPackage.load()
  const lines = linesOf(await readBytes(file))
  const blocks = blocksOf(lines)
  const seedText = [...blocks, ...lines].find(isSeed)
  if (seedText === undefined) {
    throw invalid(
      file,
      'has no NKey seed, a line of 58 characters that begins with SU; "nsc generate creds" writes a credentials file'
    )
  }
  if (!seedText.startsWith("SU")) throw invalid(file, "has an NKey seed that is not a user's, which begins with SU")
  const seed = new TextEncoder().encode(seedText)
  parseOr(() => nkeys.fromSeed(seed), file, "its NKey seed is damaged: the checksum is wrong")
  const jwt = blocks.find((block) => block !== "" && !isSeed(block)) ?? lines.find((line) => line.startsWith("eyJ"))
  return jwt === undefined ? nkeyAuthenticator(seed) : jwtAuthenticator(jwt, seed)
}

/** Reads certificates in PEM or DER, and returns them as PEM. Node would silently ignore a CA in any other form. */
const readCertificates = async (file: string): Promise<string> => {
  const bytes = await readBytes(file)
  const pem = linesOf(bytes).join("\n")
  const isPem = pem.includes("-----BEGIN")
  const reason = "has no certificate in PEM or DER; openssl converts other formats, such as PKCS #12"
  const first = parseOr(() => new X509Certificate(isPem ? pem : bytes), file, reason)
  return isPem ? pem : first.toString()
}

const readIdentity = async (certificateFile: string, keyFile: string) => {
  const cert = await readCertificates(certificateFile)
  const key = linesOf(await readBytes(keyFile)).join("\n")
  const reason = /^(-----BEGIN |Proc-Type: 4,)ENCRYPTED/m.test(key)
    ? 'the private key is encrypted with a passphrase; "openssl pkey" decrypts it'
    : `has no private key in PEM; name the key's file (--tlskey, NATS_KEY)`
  // With a passphrase given, OpenSSL never prompts for one.
  const parsed = parseOr(() => createPrivateKey({ key, passphrase: "" }), keyFile, reason)
  if (new X509Certificate(cert).checkPrivateKey(parsed)) return { cert, key }
  throw invalid(keyFile, `this private key does not match the certificate in ${certificateFile}`)
}

/**
 * Reads and checks the files for TLS, so that a mistake shows even while no server answers. The key may be in the
 * certificate's file.
 */
export const readTlsFiles = async ({ ca, certificate, key }: NonNullable<Options["tls"]>) => {
  if (key !== undefined && certificate === undefined) {
    throw invalid(key, `a private key needs its certificate (--tlscert, NATS_CERT)`)
  }
  return {
    ...(ca === undefined ? {} : { ca: await readCertificates(ca) }),
    ...(certificate === undefined ? {} : await readIdentity(certificate, key ?? certificate))
  }
}
