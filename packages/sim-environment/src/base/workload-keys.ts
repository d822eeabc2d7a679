/** The range of the keys that the simulated clients use. */
import type { DeleteRangeRequest } from "@raftarium/kv";
import { encodeAscii } from "./text.ts";

/**
 * The prefix of all workload keys. The prefix sorts after the keys of other clients, and `~` sorts
 * after every key suffix.
 */
export const KEY_PREFIX = "k";

/** Returns a command that deletes all workload keys. */
export function deleteAllOf(requestId: number): DeleteRangeRequest {
  const [key, rangeEnd] = [encodeAscii(KEY_PREFIX), encodeAscii(`${KEY_PREFIX}~${requestId}`)];
  return { kind: "delete-range", key, rangeEnd };
}
