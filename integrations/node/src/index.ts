/// <reference lib="esnext.disposable" preserve="true" />
export type { LockOptions } from "./acquire.js";
export { Client, connect, type Holder, type Leader, type LockInfo, type TransactionOptions } from "./client.js";
export {
  Denied,
  HoldfastError,
  InvalidArgument,
  LockLost,
  NotAcquired,
  RowMissing,
  StaleToken,
  Unavailable,
  UsageError,
} from "./errors.js";
export { fencedTransaction, present, type FencedTransaction, type PresentOptions } from "./guard/transaction.js";
export type { Connection, Database, Dialect, Handle, Transaction, TransactionSource } from "./guard/types.js";
export { claim, fencedUpdate, overwrite, type Claim, type FencedUpdate, type Overwrite } from "./guard/update.js";
export { Held } from "./held.js";
export type { Notice } from "./lease.js";
export type { Settings } from "./nodes.js";
export { enableOpenTelemetry, type OpenTelemetryApi } from "./telemetry.js";
export { InMemoryCluster } from "./testing/index.js";
export { RealNode, startNode } from "./testing/node.js";
