/** Emits an observation for each timer that fires, up to a rate that a viewer can follow. */
import { labelOf } from "@raftarium/bytes";
import { formatRejection, formatValue } from "@raftarium/state-machine";
import type { ReplicaListener } from "@raftarium/state-machine/replica";
import type { HostedCustom, ServiceHost } from "../request-path/host.ts";
import { createWindowCounter } from "./window-counter.ts";

const OBSERVED_PER_SECOND_MAX = 20;

/** Reports the timers that fire while this node leads, except those that it only replays. */
export function observeTimers(
  { node, machine, replica }: Pick<HostedCustom, "node" | "machine" | "replica">,
  { loop }: Pick<ServiceHost, "loop">,
): ReplicaListener {
  const storedIndex = node.status().lastIndex;
  const countInWindow = createWindowCounter(1000);
  return {
    onTimer(index, key, command, result, isJob) {
      if (index <= storedIndex || node.basicStatus().role !== "leader") return;
      const count = countInWindow(loop.nowMs());
      if (count > OBSERVED_PER_SECOND_MAX) return;
      const failure = replica.timers!.get(key)?.failure;
      node.observe({
        kind: "timer-fired",
        index,
        key: formatValue(key),
        command: machine.describe(command),
        returned: labelOf(result),
        error: formatRejection(result),
        isLastReported: count === OBSERVED_PER_SECOND_MAX,
        ...(failure && { retryInMs: failure.retryMs - replica.state.timeMs }),
        ...(isJob && { isJob }),
      });
    },
  };
}
