/**
 * `play`: opens the playground, a page that simulates clusters in the browser.
 */
import { resolve } from "node:path"
import { pathToFileURL } from "node:url"
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stdio from "effect/Stdio"
import * as Command from "effect/cli/Command"
import * as ChildProcess from "effect/process/ChildProcess"

/** The commands that open a URL in the default browser, by platform. */
const openers: Readonly<Record<string, readonly [command: string, ...args: ReadonlyArray<string>]>> = {
  darwin: ["open"],
  win32: ["cmd", "/c", "start", ""]
}

/** The command for this machine; undefined without a display, where `xdg-open` would start a text-mode browser. */
const opener = Effect.gen(function* () {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for the platform name
  const known = openers[process.platform]
  if (known !== undefined) return known
  const displays = yield* Effect.forEach(["DISPLAY", "WAYLAND_DISPLAY"], (name) =>
    Config.withDefault(Config.String(name), "")
  )
  return displays.join("") === "" ? undefined : (["xdg-open"] as const)
})

/** Opens a URL if this machine can. The browser is detached, so this process does not wait for it. */
const open = Effect.fnUntraced(function* (address: string) {
  const [command, ...args] = (yield* opener) ?? []
  if (command === undefined) return
  const browser = yield* ChildProcess.make(command, [...args, address], {
    detached: true,
    stdin: "ignore",
    stdout: "ignore",
    stderr: "ignore"
  })
  yield* Effect.asVoid(browser.unref)
}, Effect.scoped)

/** The subcommand. */
export const play = Command.make(
  "play",
  {},
  Effect.fnUntraced(function* () {
    // This module's bundle is in `dist/cli`, and the page in `dist`.
    const address = pathToFileURL(resolve(import.meta.dirname, "../playground.html")).href
    yield* Console.log(address)
    const { stdoutIsTerminal } = yield* Stdio.Stdio
    // If stdout is piped, the reader decides whether to open the URL. If opening fails, the printed URL is enough.
    if (yield* stdoutIsTerminal) yield* Effect.ignore(open(address))
  })
).pipe(
  Command.withDescription(
    "Opens the playground, or prints its URL: a page that simulates clusters in the browser and lets you inject faults by hand."
  )
)
