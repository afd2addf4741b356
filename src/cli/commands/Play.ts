/**
 * `play`: the playground, a page that simulates clusters in the browser.
 */
import { resolve } from "node:path"
import { pathToFileURL } from "node:url"
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stdio from "effect/Stdio"
import * as Command from "effect/cli/Command"
import * as ChildProcess from "effect/process/ChildProcess"

/** The commands that open a page in the browser of whoever is there. */
const openers: Readonly<Record<string, readonly [command: string, ...args: ReadonlyArray<string>]>> = {
  darwin: ["open"],
  win32: ["cmd", "/c", "start", ""]
}

/** The command for this machine; undefined if it has no display. Without one, `xdg-open` would look for a browser in text. */
const opener = Effect.gen(function* () {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for the name of the system
  const known = openers[process.platform]
  if (known !== undefined) return known
  const displays = yield* Effect.forEach(["DISPLAY", "WAYLAND_DISPLAY"], (name) =>
    Config.withDefault(Config.String(name), "")
  )
  return displays.join("") === "" ? undefined : (["xdg-open"] as const)
})

/** Opens a page, if that is possible here. The browser goes on by itself, however long that takes. */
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
    // The bundle of this module is in a folder beside the page.
    const address = pathToFileURL(resolve(__dirname, "../playground.html")).href
    yield* Console.log(address)
    const { stdoutIsTerminal } = yield* Stdio.Stdio
    // Where a program reads the address, it is for that program to open it. Where nothing opens it, the address has to do.
    if (yield* stdoutIsTerminal) yield* Effect.ignore(open(address))
  })
).pipe(
  Command.withDescription(
    "Opens the playground, or prints where it is: a page that simulates clusters in the browser, in which you break things by hand."
  )
)
