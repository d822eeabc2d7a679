/** The 'Crash the leader' button. */
import { leaderOf } from "@raftarium/observer";
import { useCommands, useTimeline } from "../state/use.ts";
import { Action } from "../ui/action.tsx";
import { report } from "../ui/notices.tsx";

export function CrashLeader({ label = "Crash the leader" }: { readonly label?: string }) {
  const commands = useCommands();
  const leaderId = useTimeline(({ view }) => leaderOf(view)?.nodeId ?? null);
  return (
    <Action
      label={label}
      title={`Kills the process of node ${leaderId}; the others choose another leader`}
      reason={commands.unavailable ?? (leaderId === null ? "There is no leader." : null)}
      onClick={() => leaderId !== null && report(commands.act({ kind: "crash", nodeId: leaderId }))}
    />
  );
}
