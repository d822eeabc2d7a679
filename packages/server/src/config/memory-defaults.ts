/** Derives the default limits on stored data, responses and watches from the memory that the process may use. */
import { getHeapStatistics } from "node:v8";
import { memoryLimitBytes } from "@raftarium/system";

const MIB = 1024 * 1024;
/** The memory for the runtime, for requests and responses in transit, and for the sessions' cache. */
const RESERVED_BYTES = 160 * MIB;
const QUOTA_BYTES_MIN = 16 * MIB;
const WATCH_BYTES_MAX = 256 * MIB;
/** The share of V8's heap limit for the store's objects. The garbage collector needs the rest. */
const HEAP_SHARE = 0.4;

/**
 * Returns a third of the memory, because the log can be as large as the store, and so can a
 * response or a snapshot that is being installed. With little memory, returns half of what remains
 * after `RESERVED_BYTES`, but at least `QUOTA_BYTES_MIN`.
 */
export function defaultQuotaBytes(memoryBytes = memoryLimitBytes()): number {
  const bytes = Math.min(memoryBytes / 3, (memoryBytes - RESERVED_BYTES) / 2);
  return Math.floor(Math.max(QUOTA_BYTES_MIN, bytes) / MIB) * MIB;
}

export function heapQuotaBytes(): number {
  return getHeapStatistics().heap_size_limit * HEAP_SHARE;
}

/** Returns 256 MiB, or a quarter of the memory if that is less. Watches must also fit in the heap. */
export function defaultWatchBytes(memoryBytes = memoryLimitBytes()): number {
  return Math.floor(Math.min(WATCH_BYTES_MAX, memoryBytes / 4, heapQuotaBytes()));
}
