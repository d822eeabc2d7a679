/** The 'Crash the leader' button, and the condition for inviting a crash. */
import { isAttached, leaderOf } from "@raftarium/observer";
import { useCommands, useServices, useTimeline } from "../state/hooks.ts";
import { ActionButton } from "./action-button.tsx";

/** Returns false for a recording, and for attached nodes, which may have no agent to crash them. */
export function useCanCrash(): boolean {
  const hasAttachedNodes = useTimeline(({ view }) => view.nodes.some(isAttached));
  return useServices().source.commands.unavailable === null && !hasAttachedNodes;
}

export function CrashLeaderButton({ label = "Crash the leader" }: { readonly label?: string }) {
  const commands = useCommands();
  const leaderId = useTimeline(({ view }) => leaderOf(view)?.nodeId ?? null);
  return (
    <ActionButton
      label={label}
      title={`Kills the process of node ${leaderId}; the others choose another leader`}
      reason={commands.unavailable ?? (leaderId === null ? "There is no leader." : null)}
      onClick={() =>
        leaderId === null ? undefined : commands.act({ kind: "crash", nodeId: leaderId, leaderId })
      }
    />
  );
}
