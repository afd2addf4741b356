#!/usr/bin/env node
// A set without gossip, which logs what a Rust node does when its gossip thread panics, and much more after that.
const values = []
console.error(
  "\nthread '<unnamed>' (7) panicked at src/gossip.rs:41:18:\nno topology\nnote: run with `RUST_BACKTRACE=1`"
)

require("./serve.cjs").serve((body, reply) => {
  console.error("handling a request\n".repeat(1000))
  if (body.type === "add") values.push(body.element)
  reply(body.type === "add" ? { type: "add_ok" } : { type: "read_ok", value: values })
})
