#!/usr/bin/env node
/** Sends its replies to the wrong destination. */
require("./serve.cjs").serve(({ echo, msg_id }, _, { send }) =>
  send("nobody", { type: "echo_ok", echo, in_reply_to: msg_id })
)
