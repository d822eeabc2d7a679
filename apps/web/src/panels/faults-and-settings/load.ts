/** Describes the load generator's setting and its figures. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { LOAD_KEY_COUNT, loadKey } from "@raftarium/faults";
import { formatDuration } from "@raftarium/narration";
import { customMachineOf, isAttached, type ClusterView } from "@raftarium/observer";

/** Returns false for attached nodes of a custom state machine, whose module the playground lacks. */
export const canGenerateLoad = (view: ClusterView): boolean =>
  customMachineOf(view) === undefined || !view.nodes.some(isAttached);

export function describeLoad(view: ClusterView): string {
  if (!canGenerateLoad(view))
    return "Attached nodes do not share their generateCommand. Send commands from your program, or run raftarium start --state-machine.";
  const { load, speed, nodes } = view;
  if (load === undefined || load.requestsPerSecond === 0) {
    const writes = customMachineOf(view)
      ? "Proposes generated commands"
      : `Overwrites the keys ${loadKey(0)} to ${loadKey(LOAD_KEY_COUNT - 1)}`;
    const duration = nodes.some(isAttached) ? ", also after this page is closed" : "";
    return `${writes}${duration}. The rate is in cluster time.`;
  }
  const { answeredPerSecond, failedPerSecond, rejected } = load;
  const { clusterLatencyMs = load.latencyMs * speed } = load;
  const failures = failedPerSecond === 0 ? "" : `; ${failedPerSecond} a second fail`;
  const rejections =
    rejected === undefined
      ? ""
      : ` The state machine rejects ${rejected.perSecond} a second, which change nothing. The last error was ${sanitizeForDisplay(rejected.lastError)}`;
  if (answeredPerSecond === 0)
    return `${rejected ? "No command succeeds" : "Waiting for a write to commit"}${failures}.${rejections}`;
  const latency = `half within ${formatDuration(clusterLatencyMs)}`;
  const limit =
    load.inFlightLimit === undefined
      ? ""
      : ` The generator is at its own limit of ${load.inFlightLimit} writes in flight, so the cluster may be able to take more.`;
  return `Reached: ${answeredPerSecond} a second, ${latency}, in cluster time${failures}.${limit}${rejections}`;
}
