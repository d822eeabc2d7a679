/** What handlers and transports share, without I/O: calls, errors and the encoding of messages. */
export { Chunks } from "../base/chunks.ts";
export * from "./call.ts";
export * from "./messages.ts";
export * from "./rpc-error.ts";
