/** Aliases that keep the names of earlier releases working. */
import { textOf as displayText } from "@raftarium/bytes";
import { createClusterTimeout } from "./timeout.ts";
import type { ClusterTimeout } from "./timeout.ts";

/** @deprecated Use `createClusterTimeout`. */
export const createPatience = createClusterTimeout;
/** @deprecated Use `ClusterTimeout`. */
export type Patience = ClusterTimeout;

/** @deprecated Use `TextDecoder`. This formats bytes for display, and cuts them at 64 characters. */
export function textOf(bytes: Uint8Array, charactersMax?: number): string {
  return displayText(bytes, charactersMax);
}
