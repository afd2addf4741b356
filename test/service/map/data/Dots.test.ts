/**
 * The live versions and removed ranges of a replica, against a model that knows each dot.
 */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Deltas from "../../../../src/service/map/data/Deltas.ts"
import { Dots, isRange } from "../../../../src/service/map/data/Dots.ts"

const versionAt = (writer: string, seq: number) =>
  Deltas.decodeVersion({ put: [writer, seq, 0, "k"], value: 0 }, 0) ?? assert.fail()

/** The dots of the writer "w", between those of two others: "v" is a live version, "x" is removed, and "." is unknown. */
const dotsOf = (picture: string): Dots => {
  const dots = new Dots()
  for (const writer of ["a", "z"]) dots.addVersion(versionAt(writer, 0))
  for (const [seq, dot] of [...picture].entries()) {
    if (dot === "v") dots.addVersion(versionAt("w", seq))
    if (dot === "x") dots.remove({ writer: "w", seq, end: seq + 1 }, Infinity)
  }
  return dots
}

const pictureOf = (dots: Dots, length: number): string =>
  Arr.makeBy(length, (seq) => {
    const found = dots.find({ writer: "w", seq })
    return found === undefined ? "." : isRange(found) ? "x" : "v"
  }).join("")

/** All pictures of four dots. */
const pictures = Arr.makeBy(3 ** 4, (number) =>
  number
    .toString(3)
    .padStart(4, "0")
    .replaceAll(/./g, (digit) => ".vx".charAt(Number(digit)))
)

const ranges = [0, 1, 2, 3].flatMap((seq) => Arr.range(seq, 4).map((end) => ({ writer: "w", seq, end })))

it("a removal takes just the versions in its range, and joins the ranges that it touches", () => {
  for (const picture of pictures) {
    for (const range of ranges) {
      const dots = dotsOf(picture)
      const inside = picture.slice(range.seq, range.end)
      const live = [...inside].flatMap((dot, index) => (dot === "v" ? [range.seq + index] : []))
      const expected = picture.slice(0, range.seq) + "x".repeat(inside.length) + picture.slice(range.end)
      const listed = [...dots.versionsIn(range)]
      const isCovered = inside === "" || dots.covers(range)
      const { rest, versions } = dots.remove(range, Infinity)
      assert.deepStrictEqual(
        [pictureOf(dots, 4), dots.rangeCount, dots.digest, versions.map(({ seq }) => seq), listed, isCovered, rest],
        [
          expected,
          expected.match(/x+/g)?.length ?? 0,
          dotsOf(expected).digest,
          live,
          versions,
          expected === picture,
          undefined
        ],
        `${range.seq} to ${range.end} of ${picture}`
      )
    }
  }
})

it.each([
  { before: "vvvvv", budget: 2, after: "xxvvv", restSeq: 2 },
  { before: "vvvvv", budget: 0, after: "xvvvv", restSeq: 1 },
  { before: "v.x.v", budget: 1, after: "xxxxv", restSeq: 4 },
  { before: "v.x..", budget: 1, after: "xxxxx", restSeq: undefined }
])(
  "removing a range stops after a budget of $budget versions, and returns the rest: $before becomes $after",
  (given) => {
    const dots = dotsOf(given.before)
    const { rest } = dots.remove({ writer: "w", seq: 0, end: 5 }, given.budget)
    assert.deepStrictEqual(
      [pictureOf(dots, 5), rest],
      [given.after, given.restSeq && { writer: "w", seq: given.restSeq, end: 5 }]
    )
  }
)
