/** Notices in the cluster drawing about the active tool and about events that were not drawn. */
import { sharedBugOf } from "@raftarium/narration";
import { EDITED, activeHostFaults } from "@raftarium/observer";
import { commonLinkFault, formatRoundTrip, type NodeGroup } from "@raftarium/scene";
import { useEffect, useState, type ReactNode } from "react";
import { useDirectedView } from "../state/direction.ts";
import { IS_IN_IFRAME, SMALL_FRAME_QUERY } from "../state/framed.ts";
import { uiStore } from "../state/ui.ts";
import { useMediaQuery, useSelector, useServices, useTimeline } from "../state/hooks.ts";

/**
 * How long a notice about a counter stays visible after the counter stops growing, in milliseconds.
 */
const RECENT_MS = 5000;

/**
 * Returns true if a counter grew recently. Increases caused by loading the history or seeking are
 * ignored.
 */
function useGrowing(count: number): boolean {
  const recording = useServices().timeline.recording();
  const live = useTimeline((state) => state.live);
  const [grown, setGrown] = useState({ count, recording, live, recent: false });
  if (grown.count !== count || grown.live !== live || grown.recording !== recording) {
    const isContinuous = grown.recording === recording && grown.live && live;
    setGrown({ count, recording, live, recent: isContinuous && count > grown.count });
  }
  useEffect(() => {
    if (!grown.recent) return;
    const timer = setTimeout(() => setGrown({ ...grown, recent: false }), RECENT_MS);
    return () => clearTimeout(timer);
  }, [grown]);
  return grown.recent;
}

/** Renders its children while a counter grows, and briefly afterward. */
function Growing({ count, children }: { readonly count: number; readonly children: ReactNode }) {
  return useGrowing(count) ? <p className="counter">{children}</p> : null;
}

/**
 * Formats a count such as "1 message was" or "12,345 messages were", independent of the browser's
 * locale.
 */
function formatCount(count: number, noun: string): string {
  const number = String(count).replaceAll(/(?<=\d)(?=(?:\d{3})+$)/g, ",");
  return count === 1 ? `1 ${noun} was` : `${number} ${noun}s were`;
}

/** States the faults that a layout without the status bar or the nodes' labels would hide. */
function FaultNotice() {
  const directed = useDirectedView();
  const isSlide = useMediaQuery(SMALL_FRAME_QUERY) && IS_IN_IFRAME;
  const text = useTimeline(({ view }) => {
    if (directed === null) return isSlide ? commonLinkFault(view) : "";
    const isUnlabeled = directed.shows === "both" || directed.shows === "logs";
    const ofNodes = (isUnlabeled ? view.nodes : []).map((node) => {
      const labels = activeHostFaults(node).map((fault) => fault.label(fault.fromFields(node)));
      return labels.length > 0 && `Node ${node.nodeId}: ${labels.join(", ")}`;
    });
    return [commonLinkFault(view), ...ofNodes].filter(Boolean).join(" · ");
  });
  return text === "" ? null : <p className="fault-notice">{text}</p>;
}

export function StageNotices({ groups }: { readonly groups: readonly NodeGroup[] }) {
  const hammer = useSelector(uiStore, (state) => state.hammer);
  const omitted = useTimeline((state) => state.view.omittedCount);
  const omittedRequests = useTimeline((state) => state.view.omittedRequestCount);
  const lost = useTimeline((state) => state.view.lostCount);
  // In a Raft variant that lacks a rule, every node reports the bug, so this also works for a
  // recording.
  const bug = useTimeline(({ view }) => sharedBugOf(view));
  const edited = useTimeline(({ view: { nodes } }) => {
    const { length } = nodes.filter((node) => node.bug === EDITED);
    if (length === 0) return null;
    return length === nodes.length ? "The nodes" : "Some nodes";
  });
  // The solid line is left to the sites, as in `outlinesOf`.
  const firstRank = useTimeline(({ view }) => (view.sites === undefined ? 0 : 1));
  const roundTrip = useTimeline(({ view }) => formatRoundTrip(view));
  return (
    <div className="stage-notes">
      {roundTrip === "" ? null : <p className="round-trip">{roundTrip}</p>}
      <FaultNotice />
      {bug === undefined ? null : (
        <p className="missing-rule">
          <b>A rule is missing</b>
          <span>: {bug}.</span>
        </p>
      )}
      {edited === null ? null : (
        <p className="missing-rule">
          <b>{edited} run edited code</b>
        </p>
      )}
      {groups.map(({ text, detail }, rank) => (
        <p key={text + detail} className="group-key" data-rank={(firstRank + rank) % 3}>
          <b>{text}</b> <span>{detail}</span>
        </p>
      ))}
      {hammer ? <p>Click a node to crash it, and again to restart it. Press Esc to stop.</p> : null}
      <Growing count={lost}>Some events could not be recorded.</Growing>
      <Growing count={omitted}>{formatCount(omitted, "message")} too fast to draw.</Growing>
      <Growing count={omittedRequests}>
        {formatCount(omittedRequests, "request")} too fast to list.
      </Growing>
    </div>
  );
}
