/** A minimal NATS responder, as a baseline: `node Echo.mjs URL SUBJECT` echoes every request. */
import process from "node:process"
import { connect } from "@nats-io/transport-node"

const [, , servers = "", subject = ""] = process.argv
const connection = await connect({ servers })
connection.subscribe(subject, { callback: (_, message) => void message.respond(message.data) })
