/** Keeps the notices about the cluster true of the moment that is shown. */
import { formatNodes } from "@raftarium/narration";
import {
  formatList,
  hasNoData,
  leaderOf,
  reachesMajority,
  type ClusterView,
} from "@raftarium/observer";
import { useEffect } from "react";
import { useServices, useTimeline } from "../state/hooks.ts";
import { findLostMajority } from "../state/lost-data.ts";
import { dismissMomentNotices, holdNotice } from "../state/ui.ts";
import { useCanStartOver } from "./use-can-start-over.ts";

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

/** Says that the cluster cannot continue, and offers to start over. */
function useLostMajorityNotice(isPresent: boolean): void {
  const { timeline, source, simulation } = useServices();
  const isOwn = useCanStartOver() && simulation === null;
  const lost = useTimeline(({ view }) => {
    const nodeIds = isOwn && isPresent ? findLostMajority(view) : [];
    return nodeIds.length === 0 ? null : formatNodes(nodeIds);
  });
  const hasSurvivor = useTimeline(({ view }) => !view.nodes.every(hasNoData));
  useEffect(() => {
    if (lost === null) return undefined;
    const text = hasSurvivor
      ? `The data of ${lost} is lost, so no majority is left. ` +
        "To keep what another node has, see “Recover a playground” in docs/guides/backup.md."
      : "The data of every node is lost.";
    const run = (): void =>
      void import("./start-over.ts").then(({ startProcessesOver }) =>
        startProcessesOver(source.commands, timeline.getState().view),
      );
    return holdNotice(text, { label: "Start over", run });
  }, [lost, hasSurvivor, source, timeline]);
}

/** @param isCovered true while a walkthrough shows other moments in place of the page */
export function useClusterNotices(isCovered: boolean): void {
  const isPresent = useTimeline(({ live }) => live) && !isCovered;
  // A paused past has no request in progress, and its notice would never end.
  const text = useTimeline(({ view }) => (isPresent ? formatPendingChanges(view) : null));
  const pausedAtUs = useTimeline(({ seekUs, playing }) => (playing ? null : seekUs));
  useLostMajorityNotice(isPresent);
  useEffect(dismissMomentNotices, [isPresent, pausedAtUs]);
  useEffect(() => (text === null ? undefined : holdNotice(text)), [text]);
}
