/**
 * The note next to a node that explains why it makes no progress. Only persistent problems are
 * shown.
 */
import { weightOf, whyOfNode, type Why } from "@raftarium/observer";
import { whyNote, whyText, type WhyNote } from "@raftarium/words";
import { noteHalfWidth, type Layout, type NodeMark, type Stage } from "@raftarium/scene";
import { useEffect, useState, type CSSProperties } from "react";
import { useTimeline } from "../state/use.ts";

/**
 * A problem must last this long to be shown. Shorter ones usually mean that a message was in
 * flight.
 */
const LASTING_MS = 600;

interface Reason {
  /** Identifies the kind of problem, and stays the same while that problem persists. */
  readonly key: string;
  readonly note: WhyNote;
  readonly text: string;
}

const NOTHING: Reason = { key: "", note: ["", ""], text: "" };

function reasonOf(why: Why | null, timeUs: number): Reason {
  if (why === null || weightOf(why) !== "trouble") return NOTHING;
  return { key: why.kind, note: whyNote(why, timeUs), text: whyText(why, timeUs) };
}

/** Returns the reason once it has persisted for `DEBOUNCE_MS`, or immediately for a past moment. */
function useLasting(reason: Reason): Reason {
  const { key } = reason;
  const isStill = useTimeline((state) => state.soughtUs !== null);
  const [lasting, setLasting] = useState("");
  useEffect(() => {
    if (key === "") return undefined;
    const timer = setTimeout(() => setLasting(key), LASTING_MS);
    return () => {
      clearTimeout(timer);
      setLasting("");
    };
  }, [key]);
  return isStill || lasting === key ? reason : NOTHING;
}

function useReason(nodeId: number): Reason {
  const reason = useTimeline(
    ({ view }) => reasonOf(whyOfNode(view, nodeId), view.timeUs),
    (a, b) => a.key === b.key && a.text === b.text,
  );
  return useLasting(reason);
}

/** A note may extend this many pixels above the top of the stage. */
const ABOVE = 5;

/** Positions the note next to the node's name, on the side away from the node. */
function placeOf({ wordAt, nameAt, textAnchor, y }: NodeMark, layout: Layout): CSSProperties {
  const { size, hasColumn, clients } = layout;
  // Use percentages, because the stage has a different size when printed.
  const along = (x: number) => `${(100 * x) / size.width}%`;
  const down = (pixels: number) => `${(100 * pixels) / size.height}%`;
  if (textAnchor === "start") return { left: along(wordAt.x), top: down(wordAt.y + 20) };
  if (textAnchor === "end") {
    return { right: along(size.width - wordAt.x), top: down(wordAt.y + 20) };
  }
  const top = nameAt.y < y ? Math.max(-ABOVE, nameAt.y - 28) : wordAt.y + 13;
  // Keep the note inside the stage.
  const half = noteHalfWidth(size);
  // Keep the note out of the client column.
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
    <p className={`node-reason ${mark.textAnchor}`} style={placeOf(mark, layout)}>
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
