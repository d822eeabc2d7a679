/** One-click buttons for the most common faults, and for healing them. */
import { leaderOf } from "@raftarium/observer";
import { splitWithLeaderInMinority } from "../commands/partition.ts";
import { combineResults } from "../commands/types.ts";
import { resetAllActions } from "../commands/reset-faults.ts";
import { useCommands, useSelector, useServices, useTimeline } from "../state/hooks.ts";
import { uiStore } from "../state/ui.ts";
import { ActionButton } from "../ui/action-button.tsx";
import { CrashLeaderButton } from "../ui/crash-leader.tsx";

function Partition() {
  const commands = useCommands();
  const { timeline } = useServices();
  const isAlone = useTimeline(({ view }) => view.nodes.length < 2);
  return (
    <ActionButton
      label="Partition"
      title="Cuts the network in two, with the leader on the smaller side"
      reason={commands.unavailable ?? (isAlone ? "A partition needs at least two nodes." : null)}
      onClick={() => {
        const { view } = timeline.getState();
        const [groups, leader] = [splitWithLeaderInMinority(view), leaderOf(view)];
        return commands.act({
          kind: "partition",
          groups,
          ...(leader && { leaderId: leader.nodeId }),
        });
      }}
    />
  );
}

/** The 'Heal all' button, which stays in place when it is disabled, so that the toolbar never shifts. */
function HealAll() {
  const commands = useCommands();
  const { timeline } = useServices();
  const faulty = useTimeline(({ view }) => resetAllActions(view).length > 0);
  const hasAutopilot = useSelector(uiStore, (state) => state.autopilotSeed !== null);
  return (
    <ActionButton
      label="Heal all"
      title="Stops the autopilot, restarts and resumes nodes, and resets clients, links, disks, clocks, timeouts and load"
      reason={commands.unavailable ?? (faulty || hasAutopilot ? null : "There is nothing to heal.")}
      onClick={() => {
        uiStore.change({ autopilotSeed: null });
        const actions = resetAllActions(timeline.getState().view);
        return combineResults(
          actions.map((action) => commands.act(action, { keepExtraDelay: true })),
        );
      }}
    />
  );
}

export function FaultButtons() {
  return (
    <div className="together" role="group" aria-label="Faults">
      <CrashLeaderButton />
      <Partition />
      <HealAll />
    </div>
  );
}
