/**
 * Logs unreachable peers and the reason why there is no leader: when a problem begins, once a
 * minute while it lasts, and when a peer recovers.
 */
import type { Configuration, NodeId, RaftStatus } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { membershipOf, misplacedText } from "../base/membership.ts";

const LOOK_MS = 1000;
/** Shorter interruptions, such as a restart or an election, are not logged. */
const PEER_GRACE_MS = 2000;
const LEADER_GRACE_MS_MIN = 5000;
const LEADER_GRACE_ELECTIONS = 3;
const AGAIN_MS = 60_000;
/** The minimum time between two log lines about the same peer, even if the reason changes. */
const CHANGED_MS = 10_000;

interface Trouble {
  readonly sinceMs: number;
  reportedMs: number | null;
  reportedReason: string;
}

/**
 * Returns a function to call periodically with the node's status and the cluster time.
 *
 * @param getReasons returns for each peer why it is unreachable, or null if it is reachable
 */
export function createReachLog(
  log: Pick<Log, "info" | "warn">,
  { electionTimeoutMaxMs }: Pick<NodeConfig["timing"], "electionTimeoutMaxMs">,
  troubles: () => ReadonlyMap<NodeId, string | null>,
): (status: RaftStatus, atMs: number) => void {
  const leaderGraceMs = Math.max(
    LEADER_GRACE_MS_MIN,
    LEADER_GRACE_ELECTIONS * electionTimeoutMaxMs,
  );
  const known = new Map<NodeId, Trouble>();
  let nowMs = 0;
  let lookAtMs = LOOK_MS;
  let leaderMs = 0;
  let reportedMs: number | null = null;

  const reportPeer = (peerId: NodeId, reason: string | null): void => {
    const trouble = known.get(peerId) ?? { sinceMs: nowMs, reportedMs: null, reportedReason: "" };
    if (reason === null) {
      if (trouble.reportedMs !== null) log.info({ peerId }, "a peer is reachable again");
      known.delete(peerId);
      return;
    }
    known.set(peerId, trouble);
    const waitMs = reason === trouble.reportedReason ? AGAIN_MS : CHANGED_MS;
    const due =
      trouble.reportedMs === null
        ? nowMs - trouble.sinceMs >= PEER_GRACE_MS
        : nowMs - trouble.reportedMs >= waitMs;
    if (!due) return;
    trouble.reportedMs = nowMs;
    trouble.reportedReason = reason;
    log.warn({ peerId, reason }, "cannot reach a peer");
  };

  return (status, atMs) => {
    nowMs = atMs;
    if (status.leaderId !== null) {
      leaderMs = nowMs;
      reportedMs = null;
    }
    if (nowMs < lookAtMs) return;
    lookAtMs = nowMs + LOOK_MS;
    const reasons = troubles();
    for (const peerId of known.keys()) if (!reasons.has(peerId)) known.delete(peerId);
    for (const [peerId, reason] of reasons) reportPeer(peerId, reason);
    const lastedMs = nowMs - leaderMs;
    if (lastedMs < leaderGraceMs || (reportedMs !== null && nowMs - reportedMs < AGAIN_MS)) return;
    if (membershipOf(status) !== "voter") return;
    const lasts = reportedMs !== null;
    reportedMs = nowMs;
    const missing =
      misplacedText(status) ?? whatIsMissing(status.id, status.configuration, reasons, lasts);
    log.warn(`no leader for ${Math.round(lastedMs / 1000)} s: ${missing}`);
  };
}

/**
 * Describes how many voters are reachable, whether they form a quorum, and why the others are
 * unreachable.
 *
 * @param suggestRecovery true to mention `--recover`, because the outage has lasted a long time
 */
export function whatIsMissing(
  id: NodeId,
  { voters, votersOutgoing }: Pick<Configuration, "voters" | "votersOutgoing">,
  troubles: ReadonlyMap<NodeId, string | null>,
  lasts = false,
): string {
  const isReached = (voter: NodeId): boolean => voter === id || troubles.get(voter) === null;
  const groups = [voters, votersOutgoing].filter((group) => group.length > 0);
  const lacking = groups.find((group) => 2 * group.filter(isReached).length <= group.length);
  const group = lacking ?? voters;
  const reached = group.filter(isReached);
  const names = reached.map((voter) => (voter === id ? "itself" : `node ${voter}`)).join(", ");
  const needed = Math.floor(group.length / 2) + 1;
  const reasons = group
    .filter((voter) => !isReached(voter))
    .map((voter) => `; node ${voter}: ${troubles.get(voter) ?? "unknown to this node"}`);
  const found = `can reach ${reached.length} of ${group.length} voters (${names})`;
  const verdict =
    lacking === undefined
      ? "that is a quorum, but they may follow a leader that this node cannot reach"
      : `${needed} are needed${lasts ? " (if the others are permanently lost, see --recover)" : ""}`;
  return `${found}; ${verdict}${reasons.join("")}`;
}
