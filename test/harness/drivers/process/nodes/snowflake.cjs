#!/usr/bin/env node
// Ids of 63 bits, as they are common: the time, the node, and a count. JavaScript's numbers do not tell them apart.
let count = 0n
require("./serve.cjs").serve(({ msg_id }, _, { self, src }) => {
  const id = (BigInt(Date.now()) << 22n) + (BigInt(self.slice(1)) << 12n) + (count++ % 4096n)
  console.log(`{"src":"${self}","dest":"${src}","body":{"type":"generate_ok","id":${id},"in_reply_to":${msg_id}}}`)
})
