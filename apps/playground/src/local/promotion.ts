/** Promotes learners to voters once they have caught up. */
import { setTimeout } from "node:timers/promises";
import { leaderOf } from "@raftarium/observer";
import { sleep, toWallClockMs } from "../base/clock.ts";
import type { ClusterController } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { MEMBERSHIP_CHANGE_MS_MAX, type MemberChanges } from "./member-changes.ts";
import { unavailable, failedPrecondition } from "../base/errors.ts";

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
  /** Called when a learner has become a voter. */
  readonly onVoter: (nodeId: number) => void;
  /** Stops all pending promotions when aborted. */
  readonly shutdown: AbortSignal;
}

export function createLearnerPromoter({
  cluster,
  stream,
  changes,
  onVoter,
  shutdown,
}: PromotionOptions) {
  /**
   * Whether the learner has nearly caught up according to the leader. Returns undefined if its
   * progress is unknown.
   */
  function hasCaughtUp(nodeId: number): boolean | undefined {
    const leader = leaderOf(stream.view());
    const progress = leader?.progress.find(({ peerId }) => peerId === nodeId);
    if (leader === undefined || progress === undefined) return undefined;
    return (
      progress.state === "replicate" && leader.lastIndex - progress.matchIndex <= LAG_ENTRIES_MAX
    );
  }

  /** Resolves once the node is a voter, without a timeout. Rejects if the node is removed first. */
  async function promote(nodeId: number): Promise<void> {
    let requestedAtMs = performance.now();
    for (; !shutdown.aborted; await sleep(POLL_MS)) {
      if (!cluster.processes().some((process) => process.nodeId === nodeId)) {
        throw failedPrecondition(`node ${nodeId} was removed before it became a voter`);
      }
      const leader = leaderOf(stream.view());
      if (leader?.configurationCommitted && leader.configuration.voters.includes(nodeId)) {
        onVoter(nodeId);
        return;
      }
      const elapsedMs = performance.now() - requestedAtMs;
      const caughtUp =
        hasCaughtUp(nodeId) ??
        elapsedMs > toWallClockMs(UNKNOWN_PROGRESS_RETRY_MS, cluster.speed());
      if (!caughtUp || elapsedMs < RETRY_MS || cluster.frozen()) continue;
      requestedAtMs = performance.now();
      // Ignore a rejected promotion, because the loop retries. It means that the learner is still
      // too far behind or that the leader changed.
      await changes.promote(nodeId).catch(() => {});
    }
  }

  return {
    promote,
    /** Like `promote`, but rejects after a timeout. The promotion continues in the background. */
    async promoteWithTimeout(nodeId: number): Promise<void> {
      const abort = new AbortController();
      const timeoutMs = toWallClockMs(MEMBERSHIP_CHANGE_MS_MAX, cluster.speed());
      const timeout = setTimeout(timeoutMs, null, { signal: abort.signal }).then(() => {
        throw unavailable(
          `node ${nodeId} is a learner, but has not caught up yet; it will vote once it has`,
        );
      });
      await Promise.race([promote(nodeId), timeout]).finally(() => abort.abort());
    },
  };
}
