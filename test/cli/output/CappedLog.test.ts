import { assert, it } from "@effect/vitest"
import { CappedLog } from "../../../src/cli/output/CappedLog.ts"

const lines = Array.from({ length: 1000 }, (_, index) => `${String(index).padStart(9)}\n`)

const cap = (maxBytes: number, chunks: ReadonlyArray<string>): string => {
  let text = ""
  const log = new CappedLog(maxBytes, (bytes) => void (text += Buffer.from(bytes).toString()))
  for (const chunk of chunks) log.add(Buffer.from(chunk))
  log.close()
  return text
}

it("a log within its limit is kept whole", () => {
  assert.strictEqual(cap(10_000, lines), lines.join(""))
})

it.each([[lines], [[lines.join("")]]])(
  "a longer log keeps its beginning and its last lines, and says how much is cut",
  (chunks) => {
    const [head, notice, tail] = cap(1000, chunks).split(/\n\[(.*)\]\n/)
    assert.strictEqual(head, lines.slice(0, 90).join(""))
    assert.match(notice ?? "", /9(\.0)? kB .* cut/)
    assert.strictEqual(tail, lines.slice(-9).join(""))
  }
)
