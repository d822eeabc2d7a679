/** Lists a definition's pending timers and jobs, as the node that has applied the most entries has them. */
import { pluralize, sanitizeForDisplay } from "@raftarium/bytes";
import { nodeWithHighest } from "@raftarium/narration";
import { isAttached, leaderOf } from "@raftarium/observer";
import { useThrottledView } from "../../state/hooks.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { formatDue } from "./format-due.ts";

function formatCounts(
  noun: string,
  count: number,
  failingCount: number,
  listedCount: number,
): string {
  const failing = failingCount === 0 ? "" : `, ${failingCount} failing`;
  return `${pluralize(count, noun)}${failing}${count > listedCount ? `; the first ${listedCount} are listed` : ""}`;
}

export default function TimersTable() {
  const { view } = useThrottledView();
  const nodes = view.nodes.filter(({ pendingTimers }) => pendingTimers !== undefined);
  if (nodes.length === 0) return <NoClusterData />;
  const node = nodeWithHighest({ ...view, nodes }, "appliedIndex");
  // A node that is starting, or has lost its data, cannot tell which timers are pending.
  if (node.appliedIndex === 0) return <NoClusterData />;
  const { earliest, count, failingCount, jobCount = 0, failingJobCount = 0 } = node.pendingTimers!;
  const timeMs = leaderOf(view)?.pendingTimers?.timeMs;
  if (count === 0)
    return (
      <p className="empty">
        No timer or job is pending. A command sets one with context.schedule or context.enqueue.
      </p>
    );
  const listedJobCount = earliest.filter(({ isJob }) => isJob).length;
  return (
    <>
      <p className="store-find">
        {formatCounts("timer", count - jobCount, failingCount, earliest.length - listedJobCount)}
        {jobCount > 0 && ` · ${formatCounts("job", jobCount, failingJobCount, listedJobCount)}`}
      </p>
      <div className="store-scroll scrolls" role="region" aria-label="Pending timers" tabIndex={0}>
        {jobCount === 0 || isAttached(node) ? null : (
          <p className="timers-note">
            A playground runs no handlers, so jobs stay pending. Your program runs them with
            node.work.
          </p>
        )}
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
                <td title={timer.isJob ? undefined : `timeMs ${timer.dueMs}`}>
                  {formatDue(timer, timeMs, view)}
                </td>
                <td translate="no">{sanitizeForDisplay(timer.error)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}
