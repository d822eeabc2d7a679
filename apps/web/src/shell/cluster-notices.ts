/** Keeps the notices about the cluster true of the moment that is shown. */
import { formatList, leaderOf, reachesMajority, type ClusterView } from "@raftarium/observer";
import { useEffect } from "react";
import { useTimeline } from "../state/hooks.ts";
import { dismissMomentNotices, holdNotice } from "../state/ui.ts";

/** Lists the pending membership changes, including those of other tabs. */
function formatPendingChanges(view: ClusterView): string | null {
  const { pendingMembership: operations = [] } = view;
  if (operations.length === 0) return null;
  const [requests, are] = operations.length === 1 ? ["request", "is"] : ["requests", "are"];
  const leader = leaderOf(view);
  const status =
    leader !== undefined && reachesMajority(view, leader)
      ? `${are} in progress`
      : "must wait for a leader that reaches a majority";
  const counted = [...new Set(operations)].map((operation) => {
    const { length } = operations.filter((other) => other === operation);
    return length === 1 ? operation : `${operation} (${length} times)`;
  });
  return `The ${requests} to ${formatList(counted)} ${status}.`;
}

/** @param isCovered true while a walkthrough shows other moments in place of the page */
export function useClusterNotices(isCovered: boolean): void {
  const isPresent = useTimeline(({ live }) => live) && !isCovered;
  // A paused past has no request in progress, and its notice would never end.
  const text = useTimeline(({ view }) => (isPresent ? formatPendingChanges(view) : null));
  const pausedAtUs = useTimeline(({ seekUs, playing }) => (playing ? null : seekUs));
  useEffect(dismissMomentNotices, [isPresent, pausedAtUs]);
  useEffect(() => (text === null ? undefined : holdNotice(text)), [text]);
}
