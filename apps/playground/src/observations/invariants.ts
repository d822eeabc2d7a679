/** Checks the nodes' observations against Raft's invariants, and reports each violation at once. */
import type { ObservationChecker } from "@raftarium/checker";
import { isUnseenSend } from "@raftarium/observer";
import type { ObservationStream } from "./observation-stream.ts";

/** The most violations that are reported: one bug usually breaks many. */
const REPORTED_MAX = 100;

export function watch(
  stream: Pick<ObservationStream, "onChange" | "emit">,
  checker: Pick<ObservationChecker, "observe">,
): void {
  const reported = new Set<string>();
  stream.onChange((_view, shown) => {
    for (const observation of shown) {
      if (isUnseenSend(observation)) continue;
      for (const { invariant, explanation } of checker.observe(observation)) {
        if (reported.size >= REPORTED_MAX || reported.has(explanation)) continue;
        reported.add(explanation);
        stream.emit(0, 1, { kind: "invariant-violated", invariant, explanation });
      }
    }
  });
}
