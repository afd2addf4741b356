/**
 * Nodes that are examples of the documentation. `simulate` runs the very files that people read and copy, so no second version
 * can drift from them. This is the only module that reaches into `docs/`.
 */
export { parts as echo } from "../../../docs/examples/echo.ts"
export { parts as kafka } from "../../../docs/examples/kafka.ts"
export { parts as linKv } from "../../../docs/examples/lin-kv.ts"
export { parts as lists } from "../../../docs/examples/txn-list-append.ts"
export { parts as registers } from "../../../docs/examples/txn-rw-register.ts"
export { parts as uniqueIds } from "../../../docs/examples/unique-ids.ts"
