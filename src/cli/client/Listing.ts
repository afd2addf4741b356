/** The exit code of `list` and `read`, whose output may be a backup. */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Process from "../Process.ts"

const stale = new Process.NoResult({
  message: "the node is not current, so the output has all that the node has, but may lack writes of its cluster"
})

/**
 * Prints all pages, and then fails if any was stale, because a job that makes a backup reads no warning. A failure of
 * `print` wins.
 */
export const requireCurrent = Effect.fnUntraced(function* <Page extends { readonly isCurrent: boolean }, E, E2, R>(
  pages: Stream.Stream<Page, E>,
  print: (pages: Stream.Stream<Page, E>) => Effect.Effect<void, E2, R>
) {
  let wasStale = false
  yield* print(Stream.tap(pages, ({ isCurrent }) => Effect.sync(() => (wasStale ||= !isCurrent))))
  if (wasStale) return yield* stale
})
