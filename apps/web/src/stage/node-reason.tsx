/** The notes that explain why nodes make no progress. Only persistent problems are shown. */
import { placeNotes, type Stage } from "@raftarium/scene";
import { useEffect, useMemo, useRef, useState } from "react";
import { isJsonEqual, useTimeline } from "../state/hooks.ts";
import { groupReasonsIntoNotes, blockedNodeReasons, type BlockedNodeReason } from "./node-notes.ts";

/**
 * A problem must last this long to be shown. Shorter ones usually mean that a message was in
 * flight.
 */
const DEBOUNCE_MS = 600;

/** Returns the reasons that have persisted for `DEBOUNCE_MS`. For a past moment there is no delay. */
function useLastingReasons(): readonly BlockedNodeReason[] {
  const reasons = useTimeline(({ view }) => blockedNodeReasons(view), isJsonEqual);
  const isPast = useTimeline((state) => state.seekUs !== null);
  const sinceMs = useRef<ReadonlyMap<string, number>>(new Map());
  const [lasting, setLasting] = useState<readonly string[]>([]);
  const keys = reasons.map(({ key }) => key).join();
  useEffect(() => {
    const nowMs = performance.now();
    const since = keys.split(",").map((key) => [key, sinceMs.current.get(key) ?? nowMs] as const);
    sinceMs.current = new Map(since);
    const showUpTo = (latestMs: number) => {
      const due = since.filter(([, ms]) => ms <= latestMs).map(([key]) => key);
      return setTimeout(() => setLasting(due), latestMs + DEBOUNCE_MS - nowMs);
    };
    const oldMs = nowMs - DEBOUNCE_MS;
    const timers = [...new Set([oldMs, ...since.map(([, ms]) => Math.max(ms, oldMs))])].map(
      showUpTo,
    );
    return () => timers.forEach(clearTimeout);
  }, [keys]);
  return useMemo(
    () => (isPast ? reasons : reasons.filter(({ key }) => lasting.includes(key))),
    [isPast, reasons, lasting],
  );
}

export function blockedReasonElementId(nodeId: number): string {
  return `reason-${nodeId}`;
}

export function BlockedNodeNotes({ marks }: { readonly marks: Stage }) {
  const reasons = useLastingReasons();
  const notes = useMemo(() => placeNotes(marks, groupReasonsIntoNotes(reasons)), [marks, reasons]);
  const { width, height } = marks.layout.size;
  return (
    <>
      {notes.map(({ nodeIds, lines, x, y }) => (
        <p
          key={nodeIds[0]}
          className="node-reason"
          aria-hidden="true"
          // Use percentages, because the cluster drawing has a different size when printed.
          style={{ left: `${(100 * x) / width}%`, top: `${(100 * y) / height}%` }}
        >
          {lines.join("\n")}
        </p>
      ))}
      {marks.nodes.map(({ nodeId }) => (
        <p key={nodeId} className="visually-hidden" id={blockedReasonElementId(nodeId)}>
          {reasons.find((reason) => reason.nodeId === nodeId)?.text}
        </p>
      ))}
    </>
  );
}
