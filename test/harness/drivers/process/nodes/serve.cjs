/** The read-and-reply loop that the nodes in this folder share. It handles `init`. */
const readline = require("node:readline")

/** `answer` gets the body of a request, a `reply` function, and a context with `send`. */
exports.serve = (answer) => {
  let self = ""
  let nodes = []
  const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }))
  readline.createInterface({ input: process.stdin }).on("line", (line) => {
    const { body, src } = JSON.parse(line)
    const reply = (fields) => send(src, { ...fields, in_reply_to: body.msg_id })
    if (body.type === "init") {
      self = body.node_id
      nodes = body.node_ids.filter((name) => name !== self)
      reply({ type: "init_ok" })
    } else answer(body, reply, { nodes, self, send, src })
  })
}
