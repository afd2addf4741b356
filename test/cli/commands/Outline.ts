/** The JSON output of `simulate`. */
import * as Schema from "effect/Schema"

const Traffic = Schema.Struct({ msg_count: Schema.Int, bytes: Schema.Int, msgs_per_op: Schema.Finite })
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** The JSON output for a run. The schema is strict where scripts rely on it. */
const Outline = Schema.Struct({
  seed: Schema.Int,
  valid: Schema.Union([Schema.Boolean, Schema.Literal("unknown")]),
  complete: Schema.Boolean,
  ops: Count,
  availability: Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })),
  net: Schema.Struct({ all: Traffic, clients: Traffic, servers: Traffic }),
  set: Schema.Struct({
    attempt_count: Count,
    stable_count: Count,
    lost_count: Count,
    lost: Schema.Array(Schema.Json),
    never_read_count: Count,
    stale_count: Count,
    duplicated_count: Count,
    incomplete_count: Count,
    forgotten_count: Count,
    forgotten: Schema.Array(
      Schema.Struct({
        value: Schema.Json,
        by: Schema.Array(Schema.Struct({ node: Schema.String, learned: Schema.Finite, forgot: Schema.Finite }))
      })
    ),
    stable_latencies: Schema.NullOr(
      Schema.Struct({ "0": Count, "0.5": Count, "0.95": Count, "0.99": Count, "1": Count })
    )
  }),
  quiet: Schema.Struct({ server_messages: Count }),
  by_type: Schema.Record(Schema.String, Count),
  healing: Schema.Array(
    Schema.Struct({
      fault: Schema.Literals(["partition", "one-way"]),
      at: Schema.Finite,
      after: Schema.NullOr(Schema.Finite),
      undisturbed: Schema.Boolean
    })
  )
})
export const decodeOutline = Schema.decodeEffect(Schema.fromJsonString(Outline))
