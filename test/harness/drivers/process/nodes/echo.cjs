#!/usr/bin/env node
require("./serve.cjs").serve(({ echo }, reply) => reply({ type: "echo_ok", echo }))
