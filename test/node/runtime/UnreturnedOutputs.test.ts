/** A handler that calls `reply` or `send`, but returns nothing. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body } from "../../../src/node/protocol/Message.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, message } from "./Cluster.ts"

const ok = { type: "go_ok" } as const
type Handle = (context: Handler.Context<{ readonly type: "go" }, typeof ok>) => readonly [] | void

it.effect.each<[string, boolean, Handle, { msg_id?: number }]>([
  ["calls reply", true, ({ reply }) => void reply(ok), { msg_id: 1 }],
  ["calls send", true, ({ send }) => void send("n2", ok), {}],
  ["calls reply for a message without an id", false, ({ reply }) => void reply(ok), {}],
  ["makes a reply to store", false, ({ received, reply }) => void reply(ok, received), { msg_id: 1 }],
  ["calls reply, and returns an empty list", false, ({ reply }) => (reply(ok), []), { msg_id: 1 }],
  ["makes no output", false, () => undefined, { msg_id: 1 }]
])("a handler that returns no output is warned of only if it has forgotten one: it %s", ([, warns, handle, header]) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const parts = Handler.layer({
      request: body("go", {}),
      sends: [body("go_ok", {})],
      handle: (_, context) => Effect.sync(() => handle(context))
    })
    const go = message({ type: "go", ...header })
    yield* TestNode.use(({ send }) => send(init(2), go, go)).pipe(
      Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log)))
    )
    assertEachMentions(log, ...(warns ? [["handler of go", "return [reply(body), send(", "return []"]] : []))
  })
)
