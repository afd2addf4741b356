/**
 * Searches the project's own nodes for 10,000 runs, under every fault that they promise to survive. `npm run soak -- search [FLAGS]`
 * passes the flags on to `search`. It prints what each search found, and exits with code 1 if one found a failure.
 */
import { spawnSync } from "node:child_process"

const faults = "partition,one-way,loss,duplicate,reorder,pause,crash,clock"
const linkFaults = "hang,split,disconnect,flap,low-payload"
const searches: ReadonlyArray<readonly [runs: number, flags: string]> = [
  [1000, `-w map --publish --nemesis ${faults},${linkFaults},low-memory,restore,join,leave`],
  [1000, `-w map --publish --message-values 4 --nemesis ${linkFaults},low-memory,crash,leave`],
  [500, `-w map --nemesis ${faults},low-memory,restore`],
  [1000, `-w broadcast --publish --nemesis ${faults},${linkFaults},leave`],
  [1500, `-w broadcast --nemesis ${faults}`],
  [250, `-w broadcast --profile fast --nemesis ${faults}`],
  [250, `-w broadcast --profile frugal --nemesis ${faults}`],
  ..."echo unique-ids g-set g-counter pn-counter lin-kv kafka txn-list-append txn-rw-register"
    .split(" ")
    .map((workload) => [500, `-w ${workload} --nemesis ${faults}`] as const)
]

for (const [runs, flags] of searches) {
  const args = ["search", ...flags.split(" "), "--runs", String(runs), ...process.argv.slice(2)]
  console.log(`\n${args.join(" ")}`)
  const { status } = spawnSync(process.execPath, ["dist/maelstrom-gossip.cjs", ...args], { stdio: "inherit" })
  if (status !== 0) process.exitCode = 1
}
