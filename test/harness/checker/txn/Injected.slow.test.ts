/**
 * Serial histories and injected anomalies, with the seeds that the quick tests leave out.
 */
import * as Arr from "effect/Array"
import { testInjections } from "./Injections.ts"

testInjections(Arr.range(2, 19))
