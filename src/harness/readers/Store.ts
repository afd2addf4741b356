/**
 * Maelstrom's `store`, which has a folder `<workload>/<start time>` for each run.
 *
 * The runs are ordered by these names, and not by the links `latest` and `current`. `latest` still points to the
 * previous run while a run is going on, and after Maelstrom was killed. `current` says nothing about other workloads.
 * And a store that was copied or unzipped may have no links.
 */
import * as Arr from "effect/Array"
import * as DateTime from "effect/DateTime"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Order from "effect/Order"
import * as Path from "effect/Path"

/** A start time, such as `20250120T120801.962+0100`. It is a local time, so the names do not sort as text. */
const runName = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d+)(Z|[+-]\d\d)(\d\d)?$/

/** When a run began, according to the name of its folder. None if the name is not that of a run. */
export const startOf = (name: string): Option.Option<DateTime.Utc> => {
  const [isRun, year, month, day, hour, minute, second, zone, zoneMinutes = "00"] = runName.exec(name) ?? []
  if (isRun === undefined) return Option.none()
  const offset = zone === "Z" ? zone : `${zone}:${zoneMinutes}`
  return DateTime.make(`${year}-${month}-${day}T${hour}:${minute}:${second}${offset}`)
}

/** The names in a folder; none if it is no folder. */
export const list = (folder: string): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> =>
  FileSystem.FileSystem.use((fs) => Effect.orElseSucceed(fs.readDirectory(folder), (): Array<string> => []))

/** The folders of the runs in `store` or `store/<workload>`, the newest first. Empty for any other folder. */
export const findRuns = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<ReadonlyArray<string>, never, FileSystem.FileSystem | Path.Path> {
  const path = yield* Path.Path
  const pathsIn = (parent: string) => Effect.map(list(parent), (names) => names.map((name) => path.join(parent, name)))
  const children = yield* pathsIn(folder)
  const runs = [...children, ...(yield* Effect.forEach(children, pathsIn)).flat()].flatMap((run) =>
    Option.toArray(Option.map(startOf(path.basename(run)), (start) => ({ run, start })))
  )
  return Arr.sortWith(runs, ({ start }) => start, Order.flip(DateTime.Order)).map(({ run }) => run)
})

/** The folder that holds `folder`, if `folder` is the link `latest` to one of its runs. */
export const ofLatestLink = Effect.fnUntraced(function* (
  folder: string
): Effect.fn.Return<string | undefined, never, FileSystem.FileSystem | Path.Path> {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  if (path.basename(folder) !== "latest") return undefined
  const target = yield* Effect.orElseSucceed(fs.realPath(folder), () => folder)
  const store = path.dirname(folder)
  const isOwnRun = (yield* findRuns(store)).some((run) => path.basename(run) === path.basename(target))
  return isOwnRun ? store : undefined
})
