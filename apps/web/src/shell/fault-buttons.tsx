/** One-click buttons for the most common faults, and for healing them. */
import { leaderOf, type ClusterView } from "@raftarium/observer";
import { combineResults } from "../commands/types.ts";
import { resetAllActions } from "../commands/reset-faults.ts";
import { useCommands, useServices, useTimeline } from "../state/hooks.ts";
import { ActionButton } from "../ui/action-button.tsx";
import { CrashLeaderButton } from "./crash-leader.tsx";
import { reportResult } from "../ui/notices.tsx";

/**
 * Splits the nodes into two groups with the leader in the minority, so that it cannot commit and
 * the majority elects a new leader.
 */
export function splitWithLeaderInMinority(view: ClusterView): readonly (readonly number[])[] {
  const nodeIds = view.nodes.map(({ nodeId }) => nodeId);
  const first = Math.max(0, nodeIds.indexOf(leaderOf(view)?.nodeId ?? 0));
  // Group nodes that are drawn next to each other, so that one straight line separates the two
  // groups.
  const fromLeader = [...nodeIds.slice(first), ...nodeIds.slice(0, first)];
  const half = Math.max(1, Math.floor((nodeIds.length - 1) / 2));
  return [fromLeader.slice(0, half), fromLeader.slice(half)];
}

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
        const groups = splitWithLeaderInMinority(timeline.getState().view);
        reportResult(commands.act({ kind: "partition", groups }));
      }}
    />
  );
}

/** The 'Heal all' button, which stays in place when it is disabled, so that the toolbar never shifts. */
function HealAll() {
  const commands = useCommands();
  const { timeline } = useServices();
  const faulty = useTimeline(({ view }) => resetAllActions(view).length > 0);
  return (
    <ActionButton
      label="Heal all"
      title="Restarts and resumes nodes, and resets clients, links, disks, clocks, timeouts and load"
      reason={commands.unavailable ?? (faulty ? null : "There is nothing to heal.")}
      onClick={() => {
        const { view } = timeline.getState();
        reportResult(combineResults(resetAllActions(view).map((action) => commands.act(action))));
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
