/// <reference lib="esnext.disposable" preserve="true" />
export type { LockOptions } from "./acquire.js";
export { Client, connect, type Holder, type Leader, type LockInfo } from "./client.js";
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
export { fencedTransaction, fencedUpdate, type Database, type FencedTransaction, type FencedUpdate } from "./guard.js";
export { Held } from "./held.js";
export type { Notice } from "./leases.js";
export type { Settings } from "./nodes.js";
