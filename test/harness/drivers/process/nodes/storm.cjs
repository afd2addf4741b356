#!/usr/bin/env node
// At its first echo, it forwards a rumor to itself, twice for each copy, until it has sent as many copies as its first
// argument says. Then it answers. Its second argument replaces the payload of every answer.
let remaining = Number(process.argv[2])
let answerFirst
require("./serve.cjs").serve(({ echo, type }, reply, { self, send }) => {
  const answer = () => reply({ type: "echo_ok", echo: process.argv[3] ?? echo })
  if (type === "echo" && answerFirst !== undefined) return answer()
  answerFirst ??= answer
  if (remaining === 0) return
  for (const id of [remaining--, remaining--]) send(self, { type: "rumor", msg_id: id })
  if (remaining === 0) answerFirst()
})
