/** Computes where two simulation branches diverge, and formats their differences. */
import { agree, sanitizeForDisplay } from "@raftarium/bytes";
import type { ViewDifference } from "@raftarium/observer";
import { formatNodes, formatValueLabel } from "@raftarium/narration";
import type { Branch } from "@raftarium/sim-cluster";

/** Returns the time at which two simulation branches diverge. */
export function divergedAtUs(branches: readonly Branch[], hereId: number, otherId: number): number {
  const here = ancestryOf(branches, hereId);
  const other = ancestryOf(branches, otherId);
  // A branch may have forked at an earlier time than its parent, so take the earliest fork time
  // among the ancestors that the two branches do not share.
  const own = [...here, ...other].filter((one) => !(here.includes(one) && other.includes(one)));
  return Math.min(...own.map(({ partedUs }) => partedUs));
}

/** Returns a branch followed by its ancestors. */
function ancestryOf(branches: readonly Branch[], id: number | null): Branch[] {
  const found = branches.find((branch) => branch.id === id);
  return found === undefined ? [] : [found, ...ancestryOf(branches, found.parentId)];
}

/** A row of the table that compares two branches: a label, and the value in each branch. */
type Row = readonly [what: string, here: string, there: string];

export function formatDifference(difference: ViewDifference): Row {
  switch (difference.kind) {
    case "term":
      return ["Term", String(difference.here), String(difference.there)];
    case "leader":
      return ["Leader", formatLeader(difference.here), formatLeader(difference.there)];
    case "health": {
      const { nodeId, here, there } = difference;
      return [`Node ${nodeId}`, here ?? "not there", there ?? "not there"];
    }
    case "log": {
      const { nodeIds, index } = difference;
      const logs = `${agree(nodeIds.length, "Log")} of ${formatNodes(nodeIds)}`;
      const label = `${logs}, from index ${index}`;
      return [label, formatEntry(difference.here), formatEntry(difference.there)];
    }
    case "key": {
      const { key, here, there } = difference;
      return [
        sanitizeForDisplay(key),
        sanitizeForDisplay(formatValueLabel(here ?? "–")),
        sanitizeForDisplay(formatValueLabel(there ?? "–")),
      ];
    }
  }
}

function formatLeader(nodeId: number | null): string {
  return nodeId === null ? "none" : `node ${nodeId}`;
}

function formatEntry(entry: Extract<ViewDifference, { kind: "log" }>["here"]): string {
  if (entry === null) return "it ends before";
  return `${entry.description === "·" ? "no-op" : sanitizeForDisplay(entry.description)} (term ${entry.term})`;
}
