/** Beside a node: what keeps it from getting on. Only where something is in the way, and lasts. */
import { weightOf, whyOfNode, type Why } from "@raftarium/observer";
import { whyNote, whyText, type WhyNote } from "@raftarium/words";
import { noteHalfWidth, type Layout, type NodeMark, type Stage } from "@raftarium/scene";
import { useEffect, useState, type CSSProperties } from "react";
import { useTimeline } from "../state/use.ts";

/** What is over sooner needs no word: a message was on its way. */
const LASTING_MS = 600;

interface Reason {
  /** Equal for as long as it is the same thing that is in the way. */
  readonly key: string;
  readonly note: WhyNote;
  readonly text: string;
}

const NOTHING: Reason = { key: "", note: ["", ""], text: "" };

function reasonOf(why: Why | null, timeUs: number): Reason {
  if (why === null || weightOf(why) !== "trouble") return NOTHING;
  return { key: why.kind, note: whyNote(why, timeUs), text: whyText(why, timeUs) };
}

/** The same once it has lasted; at once where time stands. */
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

/** Between the stage and what stands over it there is room for this much. */
const ABOVE = 5;

/** Beyond the name: above it, below it, or under it where the name stands beside the node. */
function placeOf({ wordAt, nameAt, textAnchor, y }: NodeMark, layout: Layout): CSSProperties {
  const { size, hasColumn, clients } = layout;
  // On paper the stage has another size.
  const along = (x: number) => `${(100 * x) / size.width}%`;
  const down = (pixels: number) => `${(100 * pixels) / size.height}%`;
  if (textAnchor === "start") return { left: along(wordAt.x), top: down(wordAt.y + 20) };
  if (textAnchor === "end") {
    return { right: along(size.width - wordAt.x), top: down(wordAt.y + 20) };
  }
  const top = nameAt.y < y ? Math.max(-ABOVE, nameAt.y - 28) : wordAt.y + 13;
  // It ends before the stage does.
  const half = noteHalfWidth(size);
  // Nor does it reach into the clients' column.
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
