/** Reads and removals at a map whose initial sync is not done. */
import { assert, it } from "@effect/vitest"
import { begun } from "../../../src/node/runtime/persistence/InitialSync.ts"
import * as Version from "../../../src/service/map/data/Version.ts"
import type { Request } from "../../../src/service/map/Messages.ts"
import { atInbox } from "../../../src/service/nats/Subjects.ts"
import { ScriptedMap } from "./ScriptedMap.ts"

const seenElsewhere = Version.format({ writer: "w".repeat(14), seq: 0, key: "missing", owner: undefined })

it.each<readonly [string, Request, string | number]>([
  ["app", { type: "map_get", key: "held" }, "map_get_ok"],
  ["app", { type: "map_get", key: "missing" }, 11],
  ["app", { type: "map_list" }, 11],
  ["app", { type: "map_list", partial: true }, "map_list_ok"],
  ["app", { type: "map_remove", key: "held" }, "map_remove_ok"],
  ["app", { type: "map_remove", key: "missing" }, 11],
  ["app", { type: "map_remove", key: "missing", replaces: [seenElsewhere] }, "map_remove_ok"],
  ["app", { type: "map_remove_prefix", prefix: "h" }, 11],
  ["app", { type: "map_put", key: "missing", value: 1 }, "map_put_ok"],
  ["cli", { type: "map_get", key: "missing" }, 11],
  ["cli", { type: "map_get", key: "missing", partial: true }, "map_get_ok"]
])(
  "during the initial sync, the client %s sends %j and gets the reply or error code %s",
  (sender, request, expected) => {
    const map = new ScriptedMap()
    map.put("held", 1)
    map.state = { ...map.state, replication: { ...map.state.replication, initialSync: begun } }
    const reply = map.receive(atInbox(sender, "_INBOX.1"), request).find(({ to }) => to === "client")
    assert.strictEqual(reply?.["code"] ?? reply?.["type"], expected)
  }
)
