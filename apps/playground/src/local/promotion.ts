/** Lets learners vote once they have caught up. */
import { setTimeout } from "node:timers/promises";
import { leaderOf } from "@raftarium/observer";
import { sleep, wallMs } from "../base/clock.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { CHANGE_MS_MAX, type MemberChanges } from "./member-changes.ts";
import { failed, notNow } from "../base/errors.ts";

const LOOK_MS = 50;
/** The leader is asked for the same at most this often. */
const RETRY_MS = 250;
/** A learner this close behind the leader may be asked to vote; the leader decides. */
const BEHIND_MAX = 1_000;
/**
 * If it is unknown how far the learner is, the leader is asked to promote it all the same, this
 * often. Cluster time.
 */
const ASK_ANYWAY_MS = 2_000;

export interface PromotionOptions {
  readonly cluster: Cluster;
  readonly stream: ObservationStream;
  readonly changes: MemberChanges;
  /** Called once a learner votes. */
  readonly onVoter: (nodeId: number) => void;
  /** Ends every waiting. */
  readonly ending: AbortSignal;
}

export function createPromotion({ cluster, stream, changes, onVoter, ending }: PromotionOptions) {
  /** Whether the learner has nearly caught up, as the leader reports; undefined: unknown. */
  function hasCaughtUp(nodeId: number): boolean | undefined {
    const leader = leaderOf(stream.view());
    const progress = leader?.progress.find(({ peerId }) => peerId === nodeId);
    if (leader === undefined || progress === undefined) return undefined;
    return progress.state === "replicate" && leader.lastIndex - progress.matchIndex <= BEHIND_MAX;
  }

  /** Resolves once the node votes, however long that takes. Rejects if it is removed before. */
  async function promote(nodeId: number): Promise<void> {
    let askedAt = performance.now();
    for (; !ending.aborted; await sleep(LOOK_MS)) {
      if (!cluster.processes().some((process) => process.nodeId === nodeId)) {
        throw notNow(`node ${nodeId} was removed before it could vote`);
      }
      const leader = leaderOf(stream.view());
      if (leader?.configurationCommitted && leader.configuration.voters.includes(nodeId)) {
        onVoter(nodeId);
        return;
      }
      const silentMs = performance.now() - askedAt;
      const caughtUp = hasCaughtUp(nodeId) ?? silentMs > wallMs(ASK_ANYWAY_MS, cluster.speed());
      if (!caughtUp || silentMs < RETRY_MS || cluster.frozen()) continue;
      askedAt = performance.now();
      // Refused: the learner was not close enough after all, or the leader changed. Again later.
      await changes.promote(nodeId).catch(() => {});
    }
  }

  return {
    promote,
    /** The same, but it rejects if that takes too long; the node votes later all the same. */
    async promoteInTime(nodeId: number): Promise<void> {
      const over = new AbortController();
      const mostMs = wallMs(CHANGE_MS_MAX, cluster.speed());
      const late = setTimeout(mostMs, null, { signal: over.signal }).then(() => {
        throw failed(
          `node ${nodeId} is a learner, but has not caught up yet; it will vote once it has`,
        );
      });
      await Promise.race([promote(nodeId), late]).finally(() => over.abort());
    },
  };
}
