/** The popover that explains the symbols and the gestures of the cluster drawing. */
import { MessageGlyphList, type GlyphMeaning } from "./glyphs.tsx";
import { uiStore } from "../state/ui.ts";
import { CloseButton, TextButton } from "../ui/button.tsx";
import { FloatingBox } from "../ui/floating.tsx";
import type { OpenMenuProps } from "../ui/menu-button.tsx";

export const SHAPES: readonly GlyphMeaning[] = [
  ["timer", "election timer"],
  [{ kind: "append", entries: 2 }, "AppendEntries"],
  [{ kind: "heartbeat" }, "heartbeat"],
  [{ kind: "vote" }, "RequestVote"],
  [{ kind: "pre-vote" }, "PreVote"],
  [{ kind: "snapshot" }, "InstallSnapshot"],
  [{ kind: "heartbeat", reply: true }, "reply"],
  ["client", "client request"],
];

export default function Symbols({ anchor, onClose }: OpenMenuProps) {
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
