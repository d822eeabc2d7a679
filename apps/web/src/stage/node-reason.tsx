/**
 * The text next to a node that explains why the node makes no progress. Only persistent problems
 * are shown.
 */
import { severityOf, diagnoseNode, type Diagnosis } from "@raftarium/observer";
import { formatDiagnosisNote, formatDiagnosis, type DiagnosisNote } from "@raftarium/narration";
import { noteHalfWidth, type Layout, type NodeMark, type Stage } from "@raftarium/scene";
import { useEffect, useState, type CSSProperties } from "react";
import { useTimeline } from "../state/hooks.ts";

/**
 * A problem must last this long to be shown. Shorter ones usually mean that a message was in
 * flight.
 */
const DEBOUNCE_MS = 600;

interface Reason {
  /** Identifies the kind of problem, and stays the same while that problem persists. */
  readonly key: string;
  readonly note: DiagnosisNote;
  readonly text: string;
}

const NO_REASON: Reason = { key: "", note: ["", ""], text: "" };

function reasonOf(diagnosis: Diagnosis | null, timeUs: number): Reason {
  if (diagnosis === null || severityOf(diagnosis) !== "blocked") return NO_REASON;
  return {
    key: diagnosis.kind,
    note: formatDiagnosisNote(diagnosis, timeUs),
    text: formatDiagnosis(diagnosis, timeUs),
  };
}

/**
 * Returns the reason why a node makes no progress, once that reason has persisted for
 * `DEBOUNCE_MS`. For a past moment there is no delay.
 */
function useDebouncedReason(reason: Reason): Reason {
  const { key } = reason;
  const isPast = useTimeline((state) => state.seekUs !== null);
  const [lasting, setLasting] = useState("");
  useEffect(() => {
    if (key === "") return undefined;
    const timer = setTimeout(() => setLasting(key), DEBOUNCE_MS);
    return () => {
      clearTimeout(timer);
      setLasting("");
    };
  }, [key]);
  return isPast || lasting === key ? reason : NO_REASON;
}

function useReason(nodeId: number): Reason {
  const reason = useTimeline(
    ({ view }) => reasonOf(diagnoseNode(view, nodeId), view.timeUs),
    (a, b) => a.key === b.key && a.text === b.text,
  );
  return useDebouncedReason(reason);
}

/**
 * The text that explains a node's problem may extend this many pixels above the top of the cluster
 * drawing.
 */
const TOP_OVERHANG = 5;

/**
 * Positions the text that explains a node's problem next to the node's name, on the side facing
 * away from the node.
 */
function notePosition({ wordAt, nameAt, textAnchor, y }: NodeMark, layout: Layout): CSSProperties {
  const { size, hasColumn, clients } = layout;
  // Use percentages, because the cluster drawing has a different size when printed.
  const along = (x: number) => `${(100 * x) / size.width}%`;
  const down = (pixels: number) => `${(100 * pixels) / size.height}%`;
  if (textAnchor === "start") return { left: along(wordAt.x), top: down(wordAt.y + 20) };
  if (textAnchor === "end") {
    return { right: along(size.width - wordAt.x), top: down(wordAt.y + 20) };
  }
  const top = nameAt.y < y ? Math.max(-TOP_OVERHANG, nameAt.y - 28) : wordAt.y + 13;
  // Keep the text inside the cluster drawing.
  const half = noteHalfWidth(size);
  // Keep the text from overlapping the column in which the clients are drawn.
  const left = hasColumn ? clients.x + 10 : 0;
  const middle = Math.max(left + half, Math.min(size.width - half, wordAt.x));
  return { left: along(middle), top: down(top) };
}

interface Props {
  readonly mark: NodeMark;
  readonly layout: Layout;
}

export function reasonId(nodeId: number): string {
  return `reason-${nodeId}`;
}

function NodeReason({ mark, layout }: Props) {
  const { note, text } = useReason(mark.nodeId);
  return (
    <p className={`node-reason ${mark.textAnchor}`} style={notePosition(mark, layout)}>
      <span aria-hidden="true">
        {note[0]}
        <span className="more">{note[1]}</span>
      </span>
      <span className="visually-hidden" id={reasonId(mark.nodeId)}>
        {text}
      </span>
    </p>
  );
}

export function NodeReasons({ marks: { nodes, layout } }: { readonly marks: Stage }) {
  return nodes.map((mark) => <NodeReason key={mark.nodeId} mark={mark} layout={layout} />);
}
