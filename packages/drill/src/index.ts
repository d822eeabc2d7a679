/**
 * Finds defects in how client programs handle failures.
 *
 * Pass every observation to a `ClientDefectDetector`, and call its `advance` several times a second. It keeps a
 * `ClientModel` for each client, whose `concerns` list what the client has yet to do, such as
 * resuming a watch. A concern that is due and has no doubt is a finding.
 */

export { ClientDefectDetector } from "./detector.ts";
export type { ClientModel } from "./client.ts";
export { RECOVERY_TIMEOUT_US, SECOND_US, SEVERITIES, isDue } from "./concern.ts";
export { formatUsAsSeconds } from "./concern.ts";
export type { Concern, Defect, InconclusiveReason, FindingKind, WaitPolicy } from "./concern.ts";
export {
  rangeContainsKey,
  isLockQueueKey,
  keyBytes,
  keyText,
  rangesOverlap,
  rangeText,
} from "./keys.ts";
export { impactOf } from "./fixes.ts";
export { renewalIntervalUs, type Lease } from "./lease-records.ts";
export { createLiveFindings } from "./live.ts";
export { busyLoopPauseUsMax } from "./loops.ts";
export { exitDefect } from "./process.ts";
export type { WatchedRange } from "./watch-records.ts";
export { findWriteShortfall, type WriteSample, type WriteShortfall } from "./write-rate.ts";
