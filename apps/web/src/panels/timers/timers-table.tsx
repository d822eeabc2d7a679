/** Lists a definition's pending timers, as the node that has applied the most entries has them. */
import { pluralize, sanitizeForDisplay } from "@raftarium/bytes";
import { formatDuration, nodeWithHighest } from "@raftarium/narration";
import type { PendingTimerView } from "@raftarium/observer";
import { useThrottledView } from "../../state/hooks.ts";
import { NoClusterData } from "../no-cluster-data.tsx";

/** A delay is the same at any speed, whereas the clock of a slowed cluster is not the viewer's. */
function formatDue({ dueMs, setMs, attempts }: PendingTimerView): string {
  if (setMs === 0) return `at timeMs ${dueMs}`;
  if (dueMs <= setMs) return "at once";
  const delay = formatDuration(dueMs - setMs);
  return attempts === 0 ? `${delay} after it was set` : `${delay} after attempt ${attempts}`;
}

export default function TimersTable() {
  const { view } = useThrottledView();
  const nodes = view.nodes.filter(({ pendingTimers }) => pendingTimers !== undefined);
  if (nodes.length === 0) return <NoClusterData />;
  const node = nodeWithHighest({ ...view, nodes }, "appliedIndex");
  const { earliest, count, failingCount } = node.pendingTimers!;
  if (count === 0)
    return <p className="empty">No timer is pending. A command sets one with context.schedule.</p>;
  return (
    <>
      <p className="store-find">
        {pluralize(count, "timer")}
        {failingCount === 0 ? "" : `, ${failingCount} failing`}
        {count > earliest.length ? `; the first ${earliest.length} are listed` : ""}
      </p>
      <div className="store-scroll scrolls" role="region" aria-label="Pending timers" tabIndex={0}>
        <table className="store timers">
          <thead>
            <tr>
              <th scope="col">Key</th>
              <th scope="col">Command</th>
              <th scope="col">Due</th>
              <th scope="col">Last error</th>
            </tr>
          </thead>
          <tbody>
            {earliest.map((timer, at) => (
              <tr key={at}>
                <th scope="row" translate="no">
                  {sanitizeForDisplay(timer.key)}
                </th>
                <td translate="no">{sanitizeForDisplay(timer.command)}</td>
                <td title={`timeMs ${timer.dueMs}`}>{formatDue(timer)}</td>
                <td translate="no">{sanitizeForDisplay(timer.error)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
