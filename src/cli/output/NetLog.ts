/**
 * Shows messages on standard error as they pass through the network, for `--log-net-send` and `--log-net-recv`.
 */
import type { Transmission } from "../../harness/history/History.ts"
import type { Tap } from "../../harness/world/network/Network.ts"

const show =
  (event: string) =>
  ({ text }: Transmission, at: number): void =>
    // oxlint-disable-next-line no-console -- this runs in the network's callbacks, outside any Effect
    console.error(`${at.toFixed(1)} ms ${event} ${text}`)

/** Makes the tap that shows these events. */
export const make = (options: { readonly showsSends: boolean; readonly showsDeliveries: boolean }): Tap => ({
  onSend: options.showsSends ? show("send") : undefined,
  onDeliver: options.showsDeliveries ? show("recv") : undefined
})
