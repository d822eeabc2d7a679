/** The 'Crash the leader' button. */
import { leaderOf } from "@raftarium/observer";
import { useCommands, useTimeline } from "../state/hooks.ts";
import { ActionButton } from "./action-button.tsx";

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
