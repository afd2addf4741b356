#!/usr/bin/env node
// An echo node with a timer. It opens its standard streams as sockets, in the way that its argument names.
const fs = require("node:fs")
const net = require("node:net")
const readline = require("node:readline")
const { PassThrough } = require("node:stream")
const tty = require("node:tty")

class Input extends net.Socket {}

const withOnread = () => {
  const copy = new PassThrough()
  const callback = (count, buffer) => copy.write(Buffer.from(buffer.subarray(0, count)))
  new net.Socket({ fd: 0, onread: { buffer: Buffer.alloc(1024), callback } }).resume()
  return copy
}

const ways = {
  plain: () => new net.Socket({ fd: 0, readable: true, writable: false }),
  path: () => new net.Socket({ fd: fs.openSync("/dev/stdin", "r") }),
  subclass: () => new Input({ fd: 0 }),
  tty: () => new tty.ReadStream(0),
  onread: withOnread
}

const output = new net.Socket({ fd: 1, readable: false })
setInterval(() => {}, 500)
readline.createInterface({ input: ways[process.argv[2]]() }).on("line", (line) => {
  const { body, dest, src } = JSON.parse(line)
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo }
  output.write(`${JSON.stringify({ src: dest, dest: src, body: reply })}\n`)
})
