/** A node does not start with an empty journal because its name or its folder has changed by accident. */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { assert, describe, expect, it, onTestFinished } from "@effect/vitest"
import { join, type Standalone } from "../../../src/promises.ts"

const newFolder = (): string => {
  const folder = mkdtempSync(`${tmpdir()}/folder-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const open = (data: string, names: Omit<Standalone, "standalone"> = {}) => join({ standalone: true, data, ...names })

const openAndClose = async (...args: Parameters<typeof open>): Promise<void> => (await open(...args)).close()

/** The lock file of a process in another container, whose pid means nothing here. */
const foreignLock = "7 boot/1 flock pid:[1]\n"

describe("a node with the default name", () => {
  it("refuses to start beside the journals of stopped nodes, names each --node, and creates nothing", async () => {
    const data = newFolder()
    await openAndClose(data, { node: "m/1" })
    await openAndClose(data, { node: "m2" })
    await expect(open(data)).rejects.toThrow(/--node m\/1 or --node m2.*--node standalone/)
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
    await expect(open(data)).rejects.toThrow("--node old")
    const holder = spawn("flock", [`${data}/old/lock.flock`, "sh", "-c", "echo; cat"])
    await once(holder.stdout, "data")
    await openAndClose(data).finally(() => holder.stdin.end())
  })
})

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
