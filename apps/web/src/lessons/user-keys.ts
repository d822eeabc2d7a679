/** Asks before a lesson deletes a user's data from a cluster of real processes. */
import { agree } from "@raftarium/bytes";
import { isLessonRequest } from "@raftarium/lessons";
import { nodeWithHighest } from "@raftarium/narration";
import { ROWS_IN_VIEW_MAX, formatList } from "@raftarium/observer";
import { latestClusterView, type LessonCluster } from "./moves.ts";

/** Returns false only if the key is known to be missing, or to have a value that a lesson wrote. */
async function mayHoldUserData(cluster: LessonCluster, key: string): Promise<boolean> {
  const view = latestClusterView(cluster);
  const node = nodeWithHighest(view, "appliedIndex");
  // A node that has applied nothing may still have to replay its log.
  if (node.appliedIndex === 0 && (node.lastIndex > 0 || node.health !== "running")) return true;
  const query = { prefix: key, after: null, limit: 1 };
  const store =
    node.rows.length < ROWS_IN_VIEW_MAX
      ? node
      : await cluster.commands.readKeys(node.nodeId, query, cluster.signal);
  if (store === null) return true;
  const value = store.rows.find((row) => row.key === key)?.value ?? null;
  if (value === null) return false;
  // The value alone proves nothing, because the client form suggests the lessons' values too.
  const writer = [...view.requests.values()].findLast(({ intent }) =>
    intent?.writes.some((write) => write.key === key && write.value === value),
  );
  return writer === undefined || !isLessonRequest(writer.requestId);
}

/** Throws an error with a user-facing message if the user wants to keep one of the keys. */
export async function confirmDeletion(
  cluster: LessonCluster,
  keys: ReadonlySet<string>,
): Promise<void> {
  const used: string[] = [];
  for (const key of keys) if (await mayHoldUserData(cluster, key)) used.push(key);
  if (used.length === 0) return;
  const names = `the ${agree(used.length, "key")} ${formatList(used)}`;
  if (confirm(`This lesson deletes ${names}, which may hold your own data. Continue?`)) return;
  throw new Error(
    `This lesson would delete ${names}. Run it on a simulated cluster to keep your data.`,
  );
}
