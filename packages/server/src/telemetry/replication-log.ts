/** Logs that a leader commits too slowly for its clients, although a majority responds to it. */
import type { RaftStatus } from "@raftarium/node";
import type { Log } from "../base/logger.ts";

const REPEAT_INTERVAL_MS = 60_000;

/** Returns a function to call periodically with the node's status and the cluster time. */
export function createReplicationLog(
  log: Pick<Log, "warn">,
  requestTimeoutMs: number,
): (status: RaftStatus, nowMs: number) => void {
  /** The end of the log at earlier calls, as far as it is not committed yet. */
  let marks: { readonly index: number; readonly atMs: number }[] = [];
  let nextWarningMs = 0;
  return ({ role, lastIndex, commitIndex, progress }, nowMs) => {
    if (lastIndex !== marks.at(-1)?.index) marks.push({ index: lastIndex, atMs: nowMs });
    marks = marks.filter(({ index }) => role === "leader" && index > commitIndex);
    const [oldest] = marks;
    if (oldest === undefined || nowMs - oldest.atMs < requestTimeoutMs) return;
    const slow = progress.filter((peer) => peer.recentlyActive && peer.matchIndex < oldest.index);
    if (slow.length === 0 || nowMs < nextWarningMs) return;
    nextWarningMs = nowMs + REPEAT_INTERVAL_MS;
    log.warn(
      { peerIds: slow.map(({ nodeId }) => nodeId), uncommittedEntries: lastIndex - commitIndex },
      "writes take longer than the request timeout to commit, because this leader's uplink, or the " +
        "links or disks of these followers, are too slow for the load; write less, lower " +
        "limits.uncommittedBytesMax, or stop this node if only its uplink is slow",
    );
  };
}
