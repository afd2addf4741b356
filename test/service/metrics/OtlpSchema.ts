/**
 * Decodes OTLP's requests with protobuf.js, which shares no code with the exporter. The schema has only the fields that
 * a node sends, and a request with any other field is refused.
 */
import { assert } from "@effect/vitest"
import protobuf from "protobufjs"
import protojson from "protobufjs/ext/protojson.js"

const { root } = protobuf.parse(`
  syntax = "proto3";
  message Request { repeated ResourceMetrics resource_metrics = 1; }
  message ResourceMetrics { Resource resource = 1; repeated ScopeMetrics scope_metrics = 2; }
  message Resource { repeated KeyValue attributes = 1; uint32 dropped_attributes_count = 2; }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message AnyValue { oneof value { string string_value = 1; } }
  message ScopeMetrics { Scope scope = 1; repeated Metric metrics = 2; }
  message Scope { string name = 1; string version = 2; }
  message Metric {
    string name = 1;
    string description = 2;
    string unit = 3;
    oneof data { Gauge gauge = 5; Sum sum = 7; Histogram histogram = 9; }
  }
  enum Temporality { UNSPECIFIED = 0; DELTA = 1; CUMULATIVE = 2; }
  message Gauge { repeated NumberPoint data_points = 1; }
  message Sum { repeated NumberPoint data_points = 1; Temporality aggregation_temporality = 2; bool is_monotonic = 3; }
  message Histogram { repeated HistogramPoint data_points = 1; Temporality aggregation_temporality = 2; }
  message NumberPoint {
    fixed64 start_time_unix_nano = 2;
    fixed64 time_unix_nano = 3;
    oneof value { double as_double = 4; }
    repeated KeyValue attributes = 7;
  }
  message HistogramPoint {
    fixed64 start_time_unix_nano = 2;
    fixed64 time_unix_nano = 3;
    fixed64 count = 4;
    optional double sum = 5;
    repeated fixed64 bucket_counts = 6;
    repeated double explicit_bounds = 7;
    repeated KeyValue attributes = 9;
    optional double min = 11;
    optional double max = 12;
  }
  message Status { int32 code = 1; string message = 2; }
`)

const Request = root.lookupType("Request")

const fromProtobuf = (body: Uint8Array) => {
  const reader = protobuf.Reader.create(body)
  reader.discardUnknown = false
  const message = Request.decode(reader)
  assert.deepStrictEqual(
    Request.encode(message).finish(),
    Request.encode(Request.decode(body)).finish(),
    "unknown field"
  )
  return message
}

/** A request as canonical JSON, which is the same for both encodings. */
export const decodeRequest = (protocol: string, body: Buffer) => {
  const message = protocol === "http/json" ? protojson.fromJsonString(Request, body.toString()) : fromProtobuf(body)
  return JSON.parse(protojson.toJsonString(Request, message))
}

/** The body of a refusal in protobuf: a `google.rpc.Status` with the code `INVALID_ARGUMENT`. */
export const encodeStatus = (message: string): Buffer =>
  Buffer.from(root.lookupType("Status").encode({ code: 3, message }).finish())
