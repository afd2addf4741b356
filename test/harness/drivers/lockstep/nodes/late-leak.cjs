#!/usr/bin/env node
// late-leak.cjs COUNT [wrong]: an echo node whose replies differ from run to run after the first COUNT requests.
const [count, isWrong] = process.argv.slice(2)
let handled = 0
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    // The CPU time stays real in virtual time.
    const id = ++handled > Number(count) ? process.cpuUsage().user : 0
    const echo = isWrong ? "wrong" : body.echo
    const fields = body.type === "echo" ? { echo } : {}
    console.log(
      JSON.stringify({
        src: dest,
        dest: src,
        body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, msg_id: id, ...fields }
      })
    )
  })
