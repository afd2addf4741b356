#!/usr/bin/env node
// Answers each `echo` after waiting in every way that its arguments name, with the virtual ms that each has taken.
const { AsyncLocalStorage } = require("node:async_hooks")
const childProcess = require("node:child_process")
const crypto = require("node:crypto")
const { once } = require("node:events")
const fs = require("node:fs")
const net = require("node:net")
const { pipeline } = require("node:stream/promises")
const { promisify } = require("node:util")
const { Worker } = require("node:worker_threads")
const zlib = require("node:zlib")

const data = Buffer.alloc(200_000, "gossip")
const emptyModule = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)
const cell = () => new Int32Array(new SharedArrayBuffer(4))
const listen = async () => {
  const server = net.createServer().listen(0, "127.0.0.1")
  await once(server, "listening")
  return server
}

const ways = {
  gzip: async () => promisify(zlib.gunzip)(await promisify(zlib.gzip)(data)),
  brotli: () => promisify(zlib.brotliCompress)(data.subarray(0, 1000)),
  streams: () => pipeline([data, data], zlib.createGzip(), zlib.createGunzip(), fs.createWriteStream("copy")),
  webStreams: () => new Response(new Blob([data]).stream().pipeThrough(new CompressionStream("gzip"))).arrayBuffer(),
  digest: () => crypto.subtle.digest("SHA-256", data),
  pbkdf2: () => promisify(crypto.pbkdf2)("a", "b", 5000, 32, "sha256"),
  files: async () => {
    await fs.promises.writeFile("file", data)
    await promisify(fs.appendFile)("file", data)
    for await (const { name } of await fs.promises.opendir(".")) await fs.promises.readFile(name)
  },
  blob: async () => {
    fs.writeFileSync("blob", data)
    await (await fs.openAsBlob("blob")).text()
  },
  lookup: () => require("node:dns/promises").lookup("localhost"),
  import: () => import(`data:text/javascript,export default ${Math.random()}`),
  wasm: () => WebAssembly.instantiate(emptyModule),
  ports: async () => {
    const { port1, port2 } = new MessageChannel()
    port2.on("message", (text) => zlib.gzip(text, (_, bytes) => port2.postMessage(bytes)))
    port1.postMessage("ping")
    await once(port1, "message")
  },
  signal: () => Promise.all([once(process, "SIGUSR2"), process.kill(process.pid, "SIGUSR2")]),
  server: listen,
  notify: () => {
    const array = cell()
    return Promise.all([Atomics.waitAsync(array, 0, 0, 5000).value, Atomics.notify(array, 0)])
  },

  wait100: () => Atomics.wait(cell(), 0, 0, 100),
  waitAsync100: () => Atomics.waitAsync(cell(), 0, 0, 100).value,
  abort100: () => once(AbortSignal.timeout(100), "abort"),
  context100: () => {
    const storage = new AsyncLocalStorage()
    const waitIn = (name) =>
      new Promise((resolve) => storage.run(name, () => setTimeout(() => storage.getStore() === name && resolve(), 100)))
    return Promise.all([waitIn("a"), waitIn("b")])
  },

  child: () => promisify(childProcess.execFile)("sleep", ["0.05"]),
  childSync: () => childProcess.execSync("true"),
  daemon: () => childProcess.spawn("cat").unref(),
  worker: () => once(new Worker("require('worker_threads').parentPort.postMessage(1)", { eval: true }), "message"),
  idleWorker: () => new Worker("setInterval(() => {}, 1000)", { eval: true }).unref(),
  connection: async () => {
    const server = (await listen()).on("connection", (socket) => socket.end("hello"))
    await once(net.connect(server.address().port, "127.0.0.1").resume(), "close")
  },
  datagram: async () => {
    const socket = require("node:dgram").createSocket("udp4").bind(0, "127.0.0.1")
    await once(socket, "listening")
    socket.send("hello", socket.address().port, "127.0.0.1")
    await once(socket, "message")
  },
  watch: () => Promise.all([once(fs.watch("."), "change"), fs.promises.writeFile("watched", data)]),
  watchFile: () => fs.watchFile("file", () => {}),

  endlessChild: () => once(childProcess.spawn("cat"), "exit"),
  endlessWorker: () => {
    const worker = new Worker("setInterval(() => {}, 1000)", { eval: true })
    return Promise.all([once(worker, "message"), worker.unref()])
  },
  endlessConnection: async () => once(net.connect((await listen()).address().port, "127.0.0.1"), "data"),
  otherNode: () => Promise.all([fs.writeFileSync("shared", "."), once(fs.watch("."), "change")]),
  stdinHandle: () => fs.promises.open("/dev/stdin")
}

require("../../process/nodes/serve.cjs").serve(async (_, reply) => {
  const tookMs = {}
  for (const name of process.argv.slice(2)) {
    const before = performance.now()
    try {
      // oxlint-disable-next-line no-await-in-loop -- each is timed alone
      await ways[name]()
      tookMs[name] = Math.round(performance.now() - before)
    } catch (error) {
      tookMs[name] = String(error)
    }
  }
  reply({ type: "echo_ok", echo: { tookMs } })
})
