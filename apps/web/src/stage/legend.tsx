/** The notices of the cluster drawing, and its legend, which opens on request. */
import type { Layout, NodeGroup } from "@raftarium/scene";
import { TextButton } from "../ui/button.tsx";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { useClients } from "./clients.tsx";
import { StageNotices } from "./notes.tsx";
import type { Popup } from "./use-popup.ts";

const Symbols = lazyComponent(() => import("./symbols.tsx"));

/** Half the height of a client row, plus a margin. */
const CLIENT_CLEARANCE = 28;
const ALERT_HEIGHT = 16;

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
