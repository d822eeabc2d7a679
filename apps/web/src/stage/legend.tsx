/** The notices of the cluster drawing, and its legend, which opens on request. */
import type { Layout, NodeGroup } from "@raftarium/scene";
import { MessageGlyphList, type GlyphMeaning } from "./glyphs.tsx";
import { uiStore } from "../state/ui.ts";
import { CloseButton, TextButton } from "../ui/button.tsx";
import { FloatingBox } from "../ui/floating.tsx";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { useClients } from "./clients.tsx";
import { StageNotices } from "./notes.tsx";
import type { Popup } from "./use-popup.ts";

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

function Symbols({ anchor, onClose }: OpenMenuProps) {
  const openHelp = () => {
    onClose();
    uiStore.change({ helpOpen: true });
  };
  return (
    <FloatingBox
      anchor={anchor}
      className="popover legend"
      role="dialog"
      label="Symbols"
      onClose={onClose}
    >
      <header>
        <h2>Symbols</h2>
        <CloseButton onClick={onClose} />
      </header>
      <p>Color shows the term. A log entry is dashed until its node knows that it is committed.</p>
      <MessageGlyphList of={SHAPES} />
      <p>
        Click a node, a link or a message. Drag across links to cut them.{" "}
        <TextButton onClick={openHelp}>
          <u>Help and glossary</u>
        </TextButton>
      </p>
    </FloatingBox>
  );
}

interface LegendProps {
  readonly layout: Layout;
  readonly groups: readonly NodeGroup[];
  readonly popup: Popup;
}

/** Renders the notices, below the clients if they have a column, and the legend's button. */
export function Legend({ layout, groups, popup }: LegendProps) {
  const { y = 0, alert = "" } = useClients(layout).rows.at(-1) ?? {};
  const top = y + CLIENT_CLEARANCE + (alert === "" ? 0 : ALERT_HEIGHT);
  const notices = <StageNotices groups={groups} />;
  return (
    <>
      {layout.hasColumn ? (
        <div className="below-clients" style={{ top }}>
          {notices}
        </div>
      ) : (
        notices
      )}
      <TextButton
        className="stage-corner"
        aria-haspopup="dialog"
        onClick={({ currentTarget: button }) =>
          popup.show(
            <Symbols anchor={button.getBoundingClientRect()} onClose={popup.close} />,
            button,
          )
        }
      >
        Symbols
      </TextButton>
    </>
  );
}
