/** The legend of colours and message shapes, shown in the cluster drawing if there is room. */
import { formatLatency, type Layout } from "@raftarium/scene";
import { Glyphs, type GlyphMeaning } from "./glyphs.tsx";
import { useCommands, useTimeline } from "../state/hooks.ts";
import { useClients } from "./clients.tsx";
import { legendVariant } from "./legend-layout.ts";

const SHAPES: readonly GlyphMeaning[] = [
  [{ kind: "append", entries: 2 }, "append, with entries"],
  [{ kind: "heartbeat" }, "heartbeat"],
  [{ kind: "vote" }, "vote"],
  [{ kind: "heartbeat", reply: true }, "hollow: a reply"],
];

/** Treats latencies within 50% as equal, so that the displayed number does not flicker. */
function isAbout(shown: number, now: number): boolean {
  return Math.abs(now - shown) <= shown / 2;
}

export function Legend({ layout }: { readonly layout: Layout }) {
  const flightUs = useTimeline((state) => state.flightUs, isAbout);
  const slow = useTimeline((state) => state.view.speed < 0.995);
  const { unavailable } = useCommands();
  const variant = legendVariant(layout, useClients(layout).rows.at(-1)?.y ?? 0);
  if (variant === "none") return null;
  return (
    <div className="legend">
      {variant === "all" ? <p>Colour = term. Shape = message type.</p> : null}
      <Glyphs of={SHAPES} />
      {/* The legend mentions the click and drag gestures, because users would not discover them otherwise. */}
      {variant === "all" && unavailable === null ? (
        <p>Click a node to break it, drag across links to cut them.</p>
      ) : null}
      {flightUs === 0 ? null : (
        <p>
          A message takes {formatLatency(flightUs)}
          {slow ? ", slowed down" : ""}.
        </p>
      )}
    </div>
  );
}
