#!/usr/bin/env node
// An echo node that does what virtual time refuses, or that crashes: one way with a peer, another way alone, and a third
// if the names begin with n1.
// Given a file, a node that is alone writes its process id there, and hangs.
const [, , mode, pidFile] = process.argv
let nodeCount = 0

require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    if (body.type === "init") nodeCount = body.node_ids.length
    else if (pidFile !== undefined && nodeCount === 1) {
      require("node:fs").writeFileSync(pidFile, String(process.pid))
      for (;;);
    } else if (mode === "crashes") throw new Error(nodeCount > 1 ? `planted in ${dest} at ${Date.now()}` : "alone")
    else if (mode === "needs-n0" && dest === `n${nodeCount}`) throw new Error("the last name is out of range")
    else if (mode === "unsuited")
      require("node:fs/promises")
        .open("/dev/stdin")
        .then(
          (handle) => handle.close(),
          () => {}
        )
    const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo }
    console.log(JSON.stringify({ src: dest, dest: src, body: reply }))
  })
