/** The state of an embedded node, from its start to its end. */
import type { RaftError } from "@raftarium/services";
import type { NodeStatus } from "./api.ts";

/**
 * A node passes through these states in order, and may skip some. It can fail in any of them, which is final.
 *
 * - `draining`: `stop` waits for the running handlers, and the node still serves requests.
 * - `leaving`: the node refuses new requests, completes the pending ones, and hands leadership over.
 * - `closing`: the node releases its port and its data directory.
 */
export type Lifecycle =
  | { readonly state: "starting" | "running" | "draining" | "leaving" | "closing" | "stopped" }
  | { readonly state: "failed"; readonly error: RaftError };

/** Returns true if the node accepts new requests. */
export const isServing = ({ state }: Lifecycle): boolean =>
  state === "running" || state === "draining";

/** Returns true if the node participates in its cluster. */
export const isOpen = (lifecycle: Lifecycle): boolean =>
  isServing(lifecycle) || lifecycle.state === "leaving";

/** Returns the state that `status()` reports. No program has the node while it is starting. */
export function toPublicState({ state }: Lifecycle): NodeStatus["state"] {
  return state === "running" || state === "stopped" || state === "failed" ? state : "stopping";
}
