/** Reads the findings about client programs. */
import type { ClientFinding } from "@raftarium/observer";
import { useServices, useTimeline } from "../../state/hooks.ts";

const NONE: readonly ClientFinding[] = [];

/**
 * Returns the findings of the whole recording, oldest first. A finding is reported well after its
 * moment, so the view of that moment does not contain it yet.
 */
export function useFindings(): readonly ClientFinding[] {
  const { timeline } = useServices();
  return useTimeline(() => timeline.recording().view().findings ?? NONE);
}

/** Returns a key that stays the same when a finding is reported again. */
export function clientFindingKey({ kind, clientId, atUs, summary }: ClientFinding): string {
  return `${kind} ${clientId} ${atUs} ${summary}`;
}
