#!/usr/bin/env node
// Snowflake ids: 63 bits of time, node and counter. As JavaScript numbers, distinct ids would round to the same value.
let count = 0n
require("./serve.cjs").serve(({ msg_id }, _, { self, src }) => {
  const id = (BigInt(Date.now()) << 22n) + (BigInt(self.slice(1)) << 12n) + (count++ % 4096n)
  console.log(`{"src":"${self}","dest":"${src}","body":{"type":"generate_ok","id":${id},"in_reply_to":${msg_id}}}`)
})
