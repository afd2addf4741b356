/** What `get` and `remove` say of a key that no node has shown. */
import * as Process from "../Process.ts"
import * as Output from "./Output.ts"

/** Only an up-to-date node can tell that a key does not exist. */
export const unproven = (key: string): Process.NoResult =>
  new Process.NoResult({
    message:
      `no node that was asked has the key ${Output.json(key)}, but none of them is current, so the key may exist: ` +
      "try again later, or at another node"
  })
