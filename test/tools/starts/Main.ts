/**
 * Runs every small start, or those whose numbers are given. It prints the violations, and then exits with code 1.
 */
import { check } from "./Check.ts"
import { all } from "./Starts.ts"

const given = process.argv.filter((argument) => /^\d+$/.test(argument)).map(Number)
const results = (given.length > 0 ? given : [...all.keys()]).map((index) => {
  const result = check(index)
  for (const problem of result.problems) process.stdout.write(`${problem}\n`)
  return result
})
const failed = results.filter(({ problems }) => problems.length > 0).length
const excused = results.filter(({ isExcused }) => isExcused).length
process.stdout.write(`${results.length} starts, ${failed} failed; in ${excused}, a node had heard of no data\n`)
if (failed > 0) process.exitCode = 1
