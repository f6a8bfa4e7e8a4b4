/// <reference lib="esnext.disposable" preserve="true" />
export { Client, connect, type Leader, type LockOptions } from "./client.js";
export { Denied, HoldfastError, InvalidArgument, LockLost, NotAcquired, Unavailable } from "./errors.js";
export { Held } from "./held.js";
export type { Settings } from "./nodes.js";
