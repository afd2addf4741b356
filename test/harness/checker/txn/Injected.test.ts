/**
 * Serial histories are valid under every model, and anomalies injected into them are found.
 */
import { testInjections } from "./Injections.ts"

testInjections([0, 1])
