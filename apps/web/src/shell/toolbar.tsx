/**
 * The toolbar above the cluster drawing. Its buttons keep their size and position in every state,
 * so that none moves under the pointer.
 */
import { NODES_MAX } from "@raftarium/faults";
import { leaderOf, type ClusterView } from "@raftarium/observer";
import { StepButton } from "../panels/pending-events/step-button.tsx";
import { openPanelsStore } from "../state/open-panels.ts";
import { resetSettingsActions } from "../commands/reset-faults.ts";
import { Button } from "../ui/button.tsx";
import { useCommands, useSelector, useStore, useTimeline } from "../state/hooks.ts";
import { uiStore } from "../state/ui.ts";
import { ActionButton } from "../ui/action-button.tsx";
import { reportResult } from "../ui/notices.tsx";
import { useShortcuts } from "../ui/shortcuts.ts";
import { useFreeze } from "../ui/use-freeze.ts";
import { FaultButtons } from "./fault-buttons.tsx";
import { SpeedSelect } from "./speed.tsx";

function Freeze() {
  const commands = useCommands();
  const { isFrozen: frozen, toggle } = useFreeze();
  const hasShortcuts = useSelector(uiStore, (state) => state.hasShortcuts);
  const hint = hasShortcuts ? " (F)" : "";
  useShortcuts(({ key, repeat }) => {
    if (commands.unavailable !== null || (key !== "f" && key !== "F")) return false;
    if (!repeat) toggle();
    return true;
  });
  return (
    <ActionButton
      className={frozen ? "freeze primary" : "freeze"}
      label={frozen ? "Unfreeze" : "Freeze"}
      aria-keyshortcuts={hasShortcuts ? "F" : undefined}
      title={
        frozen
          ? `Lets time continue for all nodes${hint}`
          : `Stops time for all nodes${hint}. To stop one node while the others run, use Pause in its menu.`
      }
      reason={commands.unavailable}
      onClick={toggle}
    />
  );
}

function addNodeDisabledReason(view: ClusterView): string | null {
  if (view.frozen) return "Time is frozen: no node can join.";
  if (leaderOf(view) === undefined) return "There is no leader: no node can join.";
  return view.nodes.length < NODES_MAX ? null : `There is room for ${NODES_MAX} nodes.`;
}

function AddNode() {
  const commands = useCommands();
  const reason = useTimeline((state) => addNodeDisabledReason(state.view));
  // The button stays usable while a node joins, so only the rest of a double click is ignored.
  const add = (clickCount: number): void => {
    if (clickCount <= 1) reportResult(commands.act({ kind: "add-node" }));
  };
  return (
    <ActionButton
      className="quiet add-node"
      label="Add node"
      title="Adds a learner, which becomes a voter once it has caught up"
      reason={commands.unavailable ?? reason}
      onClick={add}
    />
  );
}

/** The button that opens the settings panel. A dot marks that a setting has been changed. */
function FaultsAndSettings() {
  const { networkOpen } = useStore(openPanelsStore);
  const isChanged = useTimeline(({ view }) => resetSettingsActions(view).length > 0);
  return (
    <Button
      className="quiet"
      data-control="Faults and settings"
      data-changed={isChanged ? "" : undefined}
      title={`Links, disks, clocks, timeouts and load${isChanged ? ". Some are changed." : ""}`}
      aria-expanded={networkOpen}
      onClick={() => openPanelsStore.change({ networkOpen: !networkOpen })}
    >
      Faults and settings
    </Button>
  );
}

export function Toolbar() {
  return (
    <section className="toolbar" aria-label="Cluster controls">
      <FaultButtons />
      <AddNode />
      <FaultsAndSettings />
      <div className="together" role="group" aria-label="Time">
        <Freeze />
        <StepButton />
        <SpeedSelect />
      </div>
    </section>
  );
}
