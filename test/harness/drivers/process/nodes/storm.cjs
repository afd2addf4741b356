#!/usr/bin/env node
// From its first echo on, it forwards a rumor to itself, twice for each copy, until it has sent as many copies as its
// first argument says. With a second argument, it answers no echo.
let remaining = Number(process.argv[2])
require("./serve.cjs").serve(({ echo, type }, reply, { self, send }) => {
  if (type === "echo" && process.argv[3] === undefined) reply({ type: "echo_ok", echo })
  if (remaining > 0) for (const id of [remaining--, remaining--]) send(self, { type: "rumor", msg_id: id })
})
