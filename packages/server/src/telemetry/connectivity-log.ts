/**
 * Logs unreachable peers and the reason why there is no leader: when a problem begins, once a
 * minute while it lasts, and when a peer recovers.
 */
import { membershipOf, type Configuration, type NodeId, type RaftStatus } from "@raftarium/node";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { awaitedVotersText, unexpectedAddressText } from "@raftarium/services";

const CHECK_INTERVAL_MS = 1000;
/**
 * The grace period before a problem is logged. Shorter interruptions, such as a restart or an
 * election, are not logged.
 */
const PEER_GRACE_MS = 2000;
const LEADER_GRACE_MS_MIN = 5000;
const LEADER_GRACE_ELECTIONS = 3;
const REPEAT_INTERVAL_MS = 60_000;
/** The minimum time between two log lines about the same peer, even if the reason changes. */
const CHANGE_INTERVAL_MS = 10_000;

interface PeerOutage {
  readonly sinceMs: number;
  reportedMs: number | null;
  reportedReason: string;
}

/**
 * Returns a function to call periodically with the node's status and the cluster time.
 *
 * @param getReasons returns for each peer why it is unreachable, or null if it is reachable
 */
export function createConnectivityLog(
  log: Pick<Log, "info" | "warn">,
  { electionTimeoutMaxMs }: Pick<NodeConfig["timing"], "electionTimeoutMaxMs">,
  getReasons: () => ReadonlyMap<NodeId, string | null>,
): (status: RaftStatus, atMs: number) => void {
  const leaderGraceMs = Math.max(
    LEADER_GRACE_MS_MIN,
    LEADER_GRACE_ELECTIONS * electionTimeoutMaxMs,
  );
  const outages = new Map<NodeId, PeerOutage>();
  let nowMs = 0;
  let nextCheckMs = CHECK_INTERVAL_MS;
  let leaderMs = 0;
  let reportedMs: number | null = null;

  const reportPeer = (peerId: NodeId, reason: string | null): void => {
    const outage = outages.get(peerId) ?? { sinceMs: nowMs, reportedMs: null, reportedReason: "" };
    if (reason === null) {
      if (outage.reportedMs !== null) log.info({ peerId }, "a peer is reachable again");
      outages.delete(peerId);
      return;
    }
    outages.set(peerId, outage);
    const waitMs = reason === outage.reportedReason ? REPEAT_INTERVAL_MS : CHANGE_INTERVAL_MS;
    const due =
      outage.reportedMs === null
        ? nowMs - outage.sinceMs >= PEER_GRACE_MS
        : nowMs - outage.reportedMs >= waitMs;
    if (!due) return;
    outage.reportedMs = nowMs;
    outage.reportedReason = reason;
    log.warn({ peerId, reason }, "cannot reach a peer");
  };

  return (status, atMs) => {
    nowMs = atMs;
    if (status.leaderId !== null) {
      leaderMs = nowMs;
      reportedMs = null;
    }
    if (nowMs < nextCheckMs) return;
    nextCheckMs = nowMs + CHECK_INTERVAL_MS;
    const reasons = getReasons();
    for (const peerId of outages.keys()) if (!reasons.has(peerId)) outages.delete(peerId);
    for (const [peerId, reason] of reasons) reportPeer(peerId, reason);
    const lastedMs = nowMs - leaderMs;
    if (
      lastedMs < leaderGraceMs ||
      (reportedMs !== null && nowMs - reportedMs < REPEAT_INTERVAL_MS)
    )
      return;
    if (membershipOf(status) !== "voter") return;
    const suggestRecovery = reportedMs !== null;
    reportedMs = nowMs;
    const excluded = unexpectedAddressText(status);
    const missing =
      excluded !== null
        ? `this node ${excluded}`
        : describeQuorum(status.id, status.configuration, reasons, suggestRecovery);
    log.warn(`no leader for ${Math.round(lastedMs / 1000)} s: ${missing}`);
    const awaited = awaitedVotersText(status);
    if (awaited !== null) log.warn(awaited);
    for (const peerId of status.returnedVoters ?? [])
      log.warn(describeReturnedVoter(peerId, status.configuration));
  };
}

function describeReturnedVoter(peerId: NodeId, { addresses }: Configuration): string {
  return (
    `refusing to vote for node ${peerId}: expected its log to have its address ${addresses[peerId]}, ` +
    "found that it reports a move. If it is a copy, stop it. " +
    "If it has returned to an old address, move it to an unused one, " +
    "correct peers on all nodes, and restart them with --force-move (see raftarium node --help)"
  );
}

/**
 * Describes how many voters are reachable, whether they form a quorum, and why the others are
 * unreachable.
 *
 * @param suggestRecovery true to mention `--recover`, because the outage has lasted a long time
 */
export function describeQuorum(
  id: NodeId,
  { voters, votersOutgoing }: Pick<Configuration, "voters" | "votersOutgoing">,
  unreachableReasons: ReadonlyMap<NodeId, string | null>,
  suggestRecovery = false,
): string {
  const isReached = (voter: NodeId): boolean =>
    voter === id || unreachableReasons.get(voter) === null;
  const groups = [voters, votersOutgoing].filter((group) => group.length > 0);
  const lacking = groups.find((group) => 2 * group.filter(isReached).length <= group.length);
  const group = lacking ?? voters;
  const reached = group.filter(isReached);
  const names = reached.map((voter) => (voter === id ? "itself" : `node ${voter}`)).join(", ");
  const needed = Math.floor(group.length / 2) + 1;
  const reasons = group
    .filter((voter) => !isReached(voter))
    .map((voter) => `; node ${voter}: ${unreachableReasons.get(voter) ?? "unknown to this node"}`);
  const found = `can reach ${reached.length} of ${group.length} voters (${names})`;
  const verdict =
    lacking === undefined
      ? "that is a quorum, but they may follow a leader that this node cannot reach"
      : `${needed} are needed${suggestRecovery ? " (if the others are permanently lost, see --recover)" : ""}`;
  return `${found}; ${verdict}${reasons.join("")}`;
}
