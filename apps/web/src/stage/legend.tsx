/** The legend of the cluster drawing, shown below the clients if there is room. */
import type { Layout, NodeGroup } from "@raftarium/scene";
import { MessageGlyphList, type GlyphMeaning } from "./glyphs.tsx";
import { useCommands, useMediaQuery } from "../state/hooks.ts";
import { useClients } from "./clients.tsx";
import { StageNotices } from "./notes.tsx";

export const SHAPES: readonly GlyphMeaning[] = [
  ["timer", "election timer"],
  [{ kind: "append", entries: 2 }, "AppendEntries"],
  [{ kind: "heartbeat" }, "heartbeat"],
  [{ kind: "vote" }, "RequestVote"],
  [{ kind: "pre-vote" }, "PreVote"],
  [{ kind: "snapshot" }, "InstallSnapshot"],
  [{ kind: "heartbeat", reply: true }, "reply"],
];

/** Half the height of a client row, plus a margin. */
const CLIENT_CLEARANCE = 28;
const ALERT_HEIGHT = 16;

/** Renders the legend and the notices. stage.css hides the parts for which there is no room. */
export function Legend({
  layout,
  groups,
}: {
  readonly layout: Layout;
  readonly groups: readonly NodeGroup[];
}) {
  const { unavailable } = useCommands();
  const { y = 0, alert = "" } = useClients(layout).rows.at(-1) ?? {};
  const top = y + CLIENT_CLEARANCE + (alert === "" ? 0 : ALERT_HEIGHT);
  if (!layout.hasColumn) return <StageNotices groups={groups} />;
  return (
    <div className="below-clients" style={{ top }}>
      <StageNotices groups={groups} />
      <div className="legend-room">
        <div className="legend">
          <p>Color = term. Shape = message type.</p>
          <MessageGlyphList of={SHAPES} />
          {/* Users would not discover these gestures otherwise. */}
          {unavailable === null ? <p>Click a node or message. Drag to cut.</p> : null}
        </div>
      </div>
    </div>
  );
}

/** Renders the legend below the stage of a phone, which has no room for it beside the nodes. */
export function PhoneLegend() {
  return useMediaQuery("(max-width: 719px)") ? (
    <div className="legend">
      <MessageGlyphList of={SHAPES} />
    </div>
  ) : null;
}
