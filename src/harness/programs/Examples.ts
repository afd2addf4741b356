/**
 * Nodes that `simulate` runs and that the documentation shows. Each has an exact copy in `docs/examples`, which a test keeps equal.
 * That is why they import the package by its name, as a user's program does.
 */
export { parts as echo } from "./examples/echo.ts"
export { parts as kafka } from "./examples/kafka.ts"
export { parts as linKv } from "./examples/lin-kv.ts"
export { parts as lists } from "./examples/txn-list-append.ts"
export { parts as registers } from "./examples/txn-rw-register.ts"
export { parts as uniqueIds } from "./examples/unique-ids.ts"
