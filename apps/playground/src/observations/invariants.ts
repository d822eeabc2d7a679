/**
 * Checks the nodes' observations against Raft's invariants, and emits each violation immediately.
 */
import type { ObservationChecker } from "@raftarium/checker";
import { isUnseenSend } from "@raftarium/observer";
import type { ObservationStream } from "./observation-stream.ts";

/** The maximum number of violations reported, since one bug usually causes many. */
const REPORTED_MAX = 100;

export function monitorInvariants(
  stream: Pick<ObservationStream, "onChange" | "emit">,
  checker: Pick<ObservationChecker, "observe">,
): void {
  const reported = new Set<string>();
  stream.onChange((_view, observations) => {
    for (const observation of observations) {
      if (isUnseenSend(observation)) continue;
      for (const { invariant, explanation } of checker.observe(observation)) {
        if (reported.size >= REPORTED_MAX || reported.has(explanation)) continue;
        reported.add(explanation);
        stream.emit(0, 1, { kind: "invariant-violated", invariant, explanation });
      }
    }
  });
}
