/** The calls, errors and message encoding that handlers and transports share, without I/O. */
export { Chunks } from "../base/chunks.ts";
export * from "./call.ts";
export * from "./messages.ts";
export * from "./rpc-error.ts";
