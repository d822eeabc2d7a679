/** The clocks of a playground node's state machine, which obey Freeze, Step and Speed. */
import type { Cancel } from "@raftarium/client-core";
import type { EventLoop } from "../base/event-loop.ts";
import type { HostedCustom, ServiceHost } from "../request-path/host.ts";

type Clock = Pick<EventLoop, "nowMs" | "wallMs" | "after">;

/**
 * Returns clocks that run on cluster time. The date starts as the real one, and continues from the
 * log's `timeMs` once there is one, so that the time for which the cluster was down does not count.
 */
export function createClusterClock(
  { node, replica }: Pick<HostedCustom, "node" | "replica">,
  host: Pick<ServiceHost, "loop" | "clusterMs" | "onTimeAdvance">,
): Clock {
  const startOffsetMs = host.loop.wallMs() - host.clusterMs();
  const storedIndex = node.status().lastIndex;
  /** The largest amount by which the log's time has been ahead of the cluster time. */
  let loggedOffsetMs = -Infinity;
  const followLog = (): void => {
    const { timeMs } = replica.state;
    if (timeMs > 0) loggedOffsetMs = Math.max(loggedOffsetMs, timeMs - host.clusterMs());
  };
  node.follow(followLog);
  return {
    nowMs: host.clusterMs,
    wallMs(): number {
      followLog();
      if (loggedOffsetMs > -Infinity) return host.clusterMs() + loggedOffsetMs;
      // A stored entry may still hold the time. Until then it is 0, which a leader ignores.
      const { appliedIndex, lastIndex } = node.status();
      return appliedIndex < Math.min(storedIndex, lastIndex) ? 0 : host.clusterMs() + startOffsetMs;
    },
    after(delayMs, task): Cancel {
      const dueMs = host.clusterMs() + delayMs;
      const cancel = host.onTimeAdvance(() => {
        if (host.clusterMs() < dueMs) return;
        cancel();
        task();
      });
      return cancel;
    },
  };
}
