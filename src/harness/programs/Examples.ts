/**
 * The example nodes that `simulate` runs. Each has an exact copy in `docs/examples`, and a test keeps the two equal.
 * That is why they import the package by name, as a user's program does.
 */
export { parts as echo } from "./examples/echo.ts"
export { parts as kafka } from "./examples/kafka.ts"
export { parts as linKv } from "./examples/lin-kv.ts"
export { parts as lists } from "./examples/txn-list-append.ts"
export { parts as registers } from "./examples/txn-rw-register.ts"
export { parts as uniqueIds } from "./examples/unique-ids.ts"
