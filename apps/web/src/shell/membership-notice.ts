/** Shows the cluster's pending membership changes in one notice, including those of other tabs. */
import { formatList, leaderOf, reachesMajority, type ClusterView } from "@raftarium/observer";
import { useEffect } from "react";
import { useTimeline } from "../state/hooks.ts";
import { holdNotice } from "../state/ui.ts";

function formatPendingChanges(view: ClusterView): string | null {
  const { pendingMembership: operations = [] } = view;
  if (operations.length === 0) return null;
  const [requests, are] = operations.length === 1 ? ["request", "is"] : ["requests", "are"];
  const leader = leaderOf(view);
  const status =
    leader !== undefined && reachesMajority(view, leader)
      ? `${are} in progress`
      : "must wait for a leader that reaches a majority";
  return `The ${requests} to ${formatList(operations)} ${status}.`;
}

export function useMembershipNotice(): void {
  const text = useTimeline(({ view }) => formatPendingChanges(view));
  useEffect(() => (text === null ? undefined : holdNotice(text)), [text]);
}
