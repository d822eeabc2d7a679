/** Computes where two simulation branches diverge, and formats their differences. */
import { shown } from "@raftarium/bytes";
import type { Difference } from "@raftarium/observer";
import { nodesWords } from "@raftarium/words";
import type { Future } from "@raftarium/simulator/cluster";

/** Returns the timeline time up to which two branches are identical. */
export function partedAtUs(futures: readonly Future[], hereId: number, otherId: number): number {
  const here = lineOf(futures, hereId);
  const other = lineOf(futures, otherId);
  // A branch may fork earlier than its parent did, so take the earliest fork among all unshared
  // ancestors.
  const own = [...here, ...other].filter((one) => !(here.includes(one) && other.includes(one)));
  return Math.min(...own.map(({ partedUs }) => partedUs));
}

/** Returns a branch followed by its ancestors. */
function lineOf(futures: readonly Future[], id: number | null): Future[] {
  const found = futures.find((future) => future.id === id);
  return found === undefined ? [] : [found, ...lineOf(futures, found.parentId)];
}

/** A table row: a label and the values in the two branches. */
type Row = readonly [what: string, here: string, there: string];

export function rowOf(difference: Difference): Row {
  switch (difference.kind) {
    case "term":
      return ["Term", String(difference.here), String(difference.there)];
    case "leader":
      return ["Leader", leaderWord(difference.here), leaderWord(difference.there)];
    case "health": {
      const { nodeId, here, there } = difference;
      return [`Node ${nodeId}`, here ?? "not there", there ?? "not there"];
    }
    case "log": {
      const { nodeIds, index } = difference;
      const whose = `${nodeIds.length === 1 ? "Log" : "Logs"} of ${nodesWords(nodeIds)}`;
      const what = `${whose}, from index ${index}`;
      return [what, entryWords(difference.here), entryWords(difference.there)];
    }
    case "key": {
      const { key, here, there } = difference;
      return [shown(key), shown(here ?? "–"), shown(there ?? "–")];
    }
  }
}

function leaderWord(nodeId: number | null): string {
  return nodeId === null ? "none" : `node ${nodeId}`;
}

function entryWords(entry: Extract<Difference, { kind: "log" }>["here"]): string {
  if (entry === null) return "it ends before";
  return `${entry.description === "·" ? "no-op" : shown(entry.description)} (term ${entry.term})`;
}
