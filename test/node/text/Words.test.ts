/**
 * The formatting of numbers, text and faults.
 */
import { assert, describe, it } from "@effect/vitest"
import { ClockError, Fault } from "../../../src/harness/history/History.ts"
import { descriptorOf } from "../../../src/harness/faults/Fault.ts"
import * as Terminal from "../../../src/harness/report/Terminal.ts"
import * as Words from "../../../src/node/text/Words.ts"
import { nodeIds } from "../../../src/harness/drivers/Scenario.ts"

describe("numbers", () => {
  it("numbers have thousands separators and the requested decimals", () => {
    assert.deepStrictEqual([Words.number(1234.5678), Words.number(1234.5678, 2)], ["1,235", "1,234.57"])
    assert.strictEqual(Words.percent(0.12345), "12.3 %")
    assert.deepStrictEqual([0.9999, 1].map(Words.percent), ["99.9 %", "100.0 %"])
    assert.strictEqual(Words.seconds(61_250), "61.3")
  })
})

describe("a text", () => {
  it("a text is wrapped between words to the given width", () => {
    assert.deepStrictEqual(Terminal.wrap("one two three four", 8), ["one two", "three", "four"])
  })

  it("a labelled text fits into 80 columns, with continuation lines aligned under the text", () => {
    assert.deepStrictEqual(Terminal.entry("label ", `${"a".repeat(70)} b cc dd`), [
      `label ${"a".repeat(70)} b`,
      "      cc dd"
    ])
  })

  it("a paragraph fits into 80 columns, with a hanging indent", () => {
    assert.deepStrictEqual(Terminal.paragraph(`${"a".repeat(70)} b cc dd`, "  "), [
      `  ${"a".repeat(70)} b cc`,
      "    dd"
    ])
  })

  it("a text is not broken between a number and its unit, nor before a separating ·", () => {
    assert.deepStrictEqual(Terminal.wrap("at 12 ms (50 %), 3 s later", 5), ["at", "12 ms", "(50 %),", "3 s", "later"])
    assert.deepStrictEqual(Terminal.wrap("one · two", 4), ["one ·", "two"])
  })

  it("a word longer than a line is not broken", () => {
    assert.deepStrictEqual(Terminal.wrap("a longest b", 3), ["a", "longest", "b"])
  })
})

describe("a list", () => {
  it.each([
    { words: [], text: "" },
    { words: ["a"], text: "a" },
    { words: ["a", "b"], text: "a and b" },
    { words: ["a", "b", "c"], text: "a, b and c" }
  ])("a list of $words.length is formatted as “$text”", ({ text, words }) => {
    assert.strictEqual(Words.list(words), text)
  })
})

describe("a fault", () => {
  it.each([
    { fault: Fault.Partition({ groups: [["n0"], ["n10", "n2", "n1"]] }), expected: "partition: n0 | n1,n2,n10" },
    { fault: Fault.Partition({ groups: [["n0", "n1", "n2"]] }), expected: "partition: cuts nobody off" },
    {
      fault: Fault.MajoritiesRing({
        heard: [
          ["n1", ["n0", "n2"]],
          ["n0", ["n1"]],
          ["n2", ["n1"]]
        ]
      }),
      expected: "partition: ring of majorities, n1 hears n0,n2; n0 hears n1; n2 hears n1"
    },
    {
      fault: Fault.MajoritiesRing({ heard: [3, 4, 3, 3, 3, 3].map((count, at) => [`n${at}`, nodeIds(count)]) }),
      expected: "partition: ring of majorities, each node hears 3 to 4 of the 5 others"
    },
    {
      fault: Fault.MajoritiesRing({ heard: nodeIds(8).map((node) => [node, nodeIds(4)]) }),
      expected: "partition: ring of majorities, each node hears 4 of the 7 others"
    },
    { fault: Fault.OneWay({ deaf: ["n0"], others: ["n1", "n2"] }), expected: "one-way: nothing from n1,n2 reaches n0" },
    {
      fault: Fault.Partition({ groups: [["n0"], nodeIds(6)] }),
      expected: "partition: n0 | n0,n1,n2 and 3 more"
    },
    { fault: Fault.Crash({ nodes: nodeIds(300) }), expected: "crash: n0,n1,n2 and 297 more" },
    {
      fault: Fault.Clock({ errors: nodeIds(9).map((node) => [node, ClockError.Drift({ rate: 0.1 })]) }),
      expected: "clock: n0 10.0 % too fast; n1 10.0 % too fast; n2 10.0 % too fast and 6 more"
    },
    { fault: Fault.Loss({ share: 0.07 }), expected: "loss: 7.0 % lost" },
    { fault: Fault.Duplicate({ share: 0.3 }), expected: "duplicate: 30.0 % twice" },
    { fault: Fault.Reorder({ jitter: 1200 }), expected: "reorder: up to 1,200 ms late" },
    { fault: Fault.Pause({ nodes: ["n0", "n1"] }), expected: "pause: n0,n1" },
    { fault: Fault.Crash({ nodes: ["n0"] }), expected: "crash: n0" },
    { fault: Fault.Amnesia({ nodes: ["n0"] }), expected: "amnesia: n0" },
    {
      fault: Fault.Clock({
        errors: [
          ["n0", ClockError.Offset({ offset: 1234.5 })],
          ["n1", ClockError.Offset({ offset: -7 })],
          ["n2", ClockError.Drift({ rate: 0.05 })],
          ["n3", ClockError.Drift({ rate: -0.123 })],
          ["n4", ClockError.Jumps({ offsets: [-40, 500], every: 1000 })]
        ]
      }),
      expected:
        "clock: n0 off by +1,235 ms; n1 off by −7 ms; n2 5.0 % too fast; n3 12.3 % too slow; " +
        "n4 jumping between −40 ms and +500 ms"
    }
  ])("a fault is formatted with its name and parameters: $expected", ({ fault, expected }) => {
    const { detail, name } = descriptorOf(fault)
    assert.strictEqual(`${name}: ${detail}`, expected)
  })
})
