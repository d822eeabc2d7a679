/**
 * The decisions of the client library, without I/O. packages/client runs them on Connect transports,
 * and the simulator on its virtual connections.
 */
export { sleep, spawn, waitFor, type Coroutine } from "./coroutine.ts";
export type { Timers } from "./timers.ts";
export { onAbort, type Controller, type Signal } from "./signal.ts";
export type { CallKind, FailureCause } from "./call-state.ts";
export * from "./calls.ts";
export * from "./channel.ts";
export { waitsInQueue } from "./leader-search.ts";
export * from "./lease.ts";
export * from "./lock.ts";
export * from "./outcome.ts";
export * from "./session.ts";
export * from "./watch.ts";
export { CallState } from "./call-state.ts";
export type { Executor } from "./coroutine.ts";
export { SessionPool } from "./session-pool.ts";
export type { SessionSlot } from "./session-pool.ts";
export type { Cancel } from "./timers.ts";
