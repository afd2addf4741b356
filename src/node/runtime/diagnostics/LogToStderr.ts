/** Keeps the log off standard output, for a node that writes its messages there. */
import * as Console from "effect/Console"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as References from "effect/References"

/** The methods of a console that write to standard output. */
const stdoutMethods = "count debug dir dirxml group groupCollapsed info log table timeEnd timeLog".split(" ")

/** Effect's default logger obeys `LogToStderr`. Others, such as `Logger.consoleJson`, always call `Console.log`. */
export const layer: Layer.Layer<never> = Layer.effectContext(
  Effect.map(Console.Console, (output) => {
    const error = output.error.bind(output)
    const methods = Object.fromEntries(stdoutMethods.map((name) => [name, error]))
    const redirected: Console.Console = Object.assign(Object.create(output), methods)
    return Context.make(References.LogToStderr, true).pipe(Context.add(Console.Console, redirected))
  })
)
