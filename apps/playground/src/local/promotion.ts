/** Promotes learners to voters once they have caught up. */
import { leaderOf, type ClusterNode } from "@raftarium/observer";
import { Retry, retryChange } from "@raftarium/system/retry-change";
import { toWallClockMs } from "../base/clock.ts";
import type { ClusterController } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import {
  MEMBERSHIP_CHANGE_MS_MAX,
  retryAfter,
  type MemberChanges,
  type OnOverdue,
} from "./member-changes.ts";
import { failedPrecondition } from "../base/errors.ts";

const POLL_MS = 50;
/** The minimum interval between promotion requests for one learner. */
const RETRY_MS = 250;
/**
 * Promotion is requested once a learner is at most this many entries behind. The leader makes the
 * final decision.
 */
const LAG_ENTRIES_MAX = 1_000;
/**
 * The interval, in cluster time, between promotion requests while the learner's progress is
 * unknown.
 */
const UNKNOWN_PROGRESS_RETRY_MS = 2_000;

export interface PromotionOptions {
  readonly cluster: ClusterController;
  readonly stream: ObservationStream;
  readonly changes: MemberChanges;
  /** Prints a message on the terminal. */
  readonly report: (text: string) => void;
  /** Stops the promotion when aborted. */
  readonly shutdown: AbortSignal;
}

/**
 * Whether the learner has nearly caught up according to the leader. Returns undefined if its
 * progress is unknown.
 */
function hasCaughtUp(leader: ClusterNode | undefined, nodeId: number): boolean | undefined {
  const progress = leader?.progress.find(({ peerId }) => peerId === nodeId);
  if (leader === undefined || progress === undefined) return undefined;
  return (
    progress.state === "replicate" && leader.lastIndex - progress.matchIndex <= LAG_ENTRIES_MAX
  );
}

/** Resolves once the node is a voter. Rejects if the node is removed first. */
export function promoteLearner(
  { cluster, stream, changes, shutdown, report }: PromotionOptions,
  nodeId: number,
  onOverdue: OnOverdue,
): Promise<void> {
  let requestedAtMs = performance.now();
  const deadlineMs = requestedAtMs + toWallClockMs(MEMBERSHIP_CHANGE_MS_MAX, cluster.speed());
  const attempt = async (): Promise<Retry | void> => {
    shutdown.throwIfAborted();
    if (!cluster.processes().some((process) => process.nodeId === nodeId)) {
      throw failedPrecondition(`node ${nodeId} was removed before it became a voter`);
    }
    const leader = leaderOf(stream.view());
    if (leader?.configurationCommitted && leader.configuration.voters.includes(nodeId)) return;
    if (performance.now() > deadlineMs)
      onOverdue(`node ${nodeId} is a learner, and its promotion has not committed yet`);
    const elapsedMs = performance.now() - requestedAtMs;
    const caughtUp =
      hasCaughtUp(leader, nodeId) ??
      elapsedMs > toWallClockMs(UNKNOWN_PROGRESS_RETRY_MS, cluster.speed());
    if (!caughtUp || elapsedMs < RETRY_MS || cluster.frozen()) return new Retry();
    requestedAtMs = performance.now();
    // The next attempt waits until the observations show the promotion.
    return changes.promote(nodeId).then(() => new Retry(), retryAfter);
  };
  return retryChange(POLL_MS, attempt, (problem) =>
    report(`Node ${nodeId} can't be promoted yet (will retry): ${problem}`),
  );
}
