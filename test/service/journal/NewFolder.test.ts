/** A node does not start with an empty journal because its name or its folder has changed by accident. */
import { execFileSync, spawn } from "node:child_process"
import { once } from "node:events"
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { tmpdir } from "node:os"
import { assert, describe, expect, it, onTestFinished } from "@effect/vitest"
import { join, type Standalone } from "../../../src/promises.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const newFolder = (): string => {
  const folder = mkdtempSync(`${tmpdir()}/folder-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const open = (data: string, names: Omit<Standalone, "standalone"> = {}) => join({ standalone: true, data, ...names })

const openAndClose = async (...args: Parameters<typeof open>): Promise<void> => (await open(...args)).close()

const refusalOf = (...args: Parameters<typeof open>): Promise<string> =>
  openAndClose(...args).then(
    () => assert.fail("the node has started"),
    ({ message }) => message
  )

/** Holds an flock in another process. Returns the function that releases it. */
const holdFlock = async (...args: ReadonlyArray<string>) => {
  const holder = spawn("flock", [...args, "sh", "-c", "echo; cat"])
  onTestFinished(() => void holder.stdin.end())
  await once(holder.stdout, "data")
  return () => holder.stdin.end()
}

/** The lock file of a process in another container, whose pid means nothing here. */
const foreignLock = "7 boot/1 flock pid:[1]\n"

describe("a node with the default name", () => {
  it("refuses to start beside the journals of stopped nodes, names each option, and creates nothing", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "m/1" })
    await openAndClose(data, { node: "m2" })
    const message = await refusalOf(data)
    assertMentions(
      message,
      "option node m/1",
      "option node m2",
      "option node standalone",
      "damaged",
      "out of the data folder"
    )
    assert.notMatch(message, / --\w/)
    assert.sameMembers(readdirSync(data), ["m%2F1", "m2"])
  })

  it("starts beside other journals if it has a folder of its own", async () => {
    const data = newFolder()
    await openAndClose(data)
    await openAndClose(data, { node: "other" })
    await expect(openAndClose(data)).resolves.toBeUndefined()
  })

  it("starts beside the journal of a running node, and beside what is no journal", async () => {
    const data = newFolder()
    mkdirSync(`${data}/lost+found`)
    writeFileSync(`${data}/notes`, "")
    const running = await open(data, { node: "other" })
    await openAndClose(data).finally(running.close)
    assert.include(readdirSync(data), "standalone")
  })

  it("tells a node that runs in another container from one that was killed there", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "old" })
    writeFileSync(`${data}/old/lock`, foreignLock)
    await expect(open(data)).rejects.toThrow("option node old")
    await holdFlock(`${data}/old/lock.flock`)
    await openAndClose(data)
  })

  it("does not take another new node's probe for a running neighbour", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "old" })
    writeFileSync(`${data}/old/lock`, foreignLock)
    await holdFlock("-s", `${data}/old/lock.flock`)
    assertMentions(await refusalOf(data), "option node old")
  })

  it("does not keep a neighbour from starting while it probes that neighbour's lock", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "old" })
    writeFileSync(`${data}/old/lock`, foreignLock)
    const release = await holdFlock("-s", `${data}/old/lock.flock`)
    setTimeout(release, 300)
    await expect(openAndClose(data, { node: "old" })).resolves.toBeUndefined()
  })
})

describe("a node that begins its journal beside another", () => {
  const warningsOf = async (data: string, names: Omit<Standalone, "standalone">): Promise<ReadonlyArray<string>> => {
    const warnings: Array<string> = []
    const warn = (message: string): void => void warnings.push(message)
    await (await join({ standalone: true, data, ...names, logger: { warn, error: warn } })).close()
    return warnings
  }

  it.each([
    { first: {}, folder: "standalone" },
    { first: { cluster: "shop" }, folder: "standalone" },
    { first: { node: "solo" }, folder: "solo" }
  ])(
    "names a stopped standalone node's journal, and the rename that takes it over: $first",
    async ({ first, folder }) => {
      const data = newFolder()
      const alone = await open(data, first)
      await alone.map.put("k", 1).finally(alone.close)
      const names = { node: "n1", cluster: "shop" }
      assertEachMentions(await warningsOf(data, names), [
        `${data}/${folder}/journal`,
        `rename ${data}/${folder} to ${data}/n1`
      ])
      assert.isEmpty(await warningsOf(data, names))
      renameSync(`${data}/n1`, `${newFolder()}/n1`)
      renameSync(`${data}/${folder}`, `${data}/n1`)
      const successor = await open(data, names)
      assert.strictEqual(await successor.map.get("k").finally(successor.close), 1)
      assert.isEmpty(await warningsOf(data, { ...names, node: "n2" }))
    }
  )

  it("does not warn of a standalone node that runs", async () => {
    const data = newFolder()
    const running = await open(data)
    assert.isEmpty(await warningsOf(data, { node: "n1", cluster: "shop" }).finally(running.close))
  })
})

describe("a data folder that itself holds a journal", () => {
  it.each([{}, { node: "m/1" }])("is refused, and the error names its parent: %j", async (names) => {
    const data = newFolder()
    await openAndClose(data, names)
    const folder = `${data}/${readdirSync(data)[0]}`
    const link = `${newFolder()}/link`
    symlinkSync(folder, link)
    for (const message of await Promise.all([folder, `${folder}/.`, link].map((given) => refusalOf(given, names)))) {
      assertMentions(message, folder, `${data} as the data folder`)
      assert.notMatch(message, / --\w/)
    }
    assert.deepStrictEqual(readdirSync(folder), ["journal"])
  })

  it("is refused under another name, and the error says where this node would find the journal", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "m1" })
    assertMentions(await refusalOf(`${data}/m1`, { node: "m2" }), `${data} as`, "m1", `${data}/m1/m2/`)
    mkdirSync(`${data}/m1/m2`)
    assertMentions(await refusalOf(`${data}/m1`, { node: "m2" }), `${data}/m1/m2/`)
  })

  it("is used by a node that already has its own journal there", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "m1" })
    copyFileSync(`${data}/m1/journal`, `${data}/journal`)
    await expect(openAndClose(data, { node: "m1" })).resolves.toBeUndefined()
  })

  it.each<readonly [string, (path: string) => void]>([
    ["a folder", (path) => mkdirSync(path)],
    ["an empty file", (path) => writeFileSync(path, "")],
    ["another program's file", (path) => writeFileSync(path, "Dear diary\n")],
    ["a named pipe", (path) => execFileSync("mkfifo", [path])]
  ])("is used if its `journal` is only %s", async (_, make) => {
    const data = newFolder()
    make(`${data}/journal`)
    await expect(openAndClose(data)).resolves.toBeUndefined()
  })
})

it.each(["maelstrom", "first"])(
  "a node starts once a journal with a damaged %j is moved as the error says",
  async (word) => {
    const data = newFolder()
    const node = await open(data)
    await node.add("first").finally(node.close)
    const path = `${data}/standalone/journal`
    writeFileSync(path, readFileSync(path, "utf8").replace(word, word.toUpperCase()))
    assertMentions(await refusalOf(data), "damaged", `move ${data}/standalone out of the data folder`)
    renameSync(`${data}/standalone`, `${newFolder()}/damaged`)
    await openAndClose(data)
  }
)

describe("a setting with quotes or white space around it", () => {
  it.each([{ cluster: "shop\r" }, { node: '"n1"' }])("founds no folder: %j", async (names) => {
    const data = newFolder()
    await expect(open(data, names)).rejects.toThrow(JSON.stringify(Object.values(names)[0]))
    assert.isEmpty(readdirSync(data))
  })

  it("is taken as it is by a node that finds its journal under that name", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "n1" })
    renameSync(`${data}/n1`, `${data}/%22n1%22`)
    await openAndClose(data, { node: '"n1"', cluster: "shop\r" })
    assert.lengthOf(readdirSync(data), 1)
  })

  it("is refused as the data folder, unless that folder exists", async () => {
    const parent = newFolder()
    await expect(open(`${parent}/data\n`)).rejects.toThrow("white space")
    assert.isEmpty(readdirSync(parent))
    mkdirSync(`${parent}/data\n`)
    await openAndClose(`${parent}/data\n`)
  })
})
