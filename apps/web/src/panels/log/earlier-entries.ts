/**
 * Finds log entries that are too old for the current view, which has only the newest entries of
 * each node. A committed entry is the same on every node, so it can be taken from any view of the
 * recording that shows it.
 */
import {
  committedIndex,
  entryAt,
  type ClusterNode,
  type ClusterView,
  type EntryView,
} from "@raftarium/observer";
import type { VisibleRange } from "./log-row.tsx";

/** Committed entries by index. */
export type EntryArchive = Map<number, EntryView>;

/** The recorded views in which entries are searched. */
export interface History {
  readonly fromUs: number;
  readonly toUs: number;
  viewAt(timeUs: number): Promise<ClusterView>;
}

/** The archive is emptied above this size, which bounds its memory. */
const ARCHIVE_ENTRIES_MAX = 20_000;
/** The bisection stops at this interval, which is shorter than the time between node reports. */
const SEARCH_US_MIN = 1000;

function collect(archive: EntryArchive, view: ClusterView): void {
  for (const { entries, commitIndex } of view.nodes) {
    for (const entry of entries) if (entry.index <= commitIndex) archive.set(entry.index, entry);
  }
}

/** Bisects the history for a view that shows the entry at `index`. Returns true if it was found. */
async function search(archive: EntryArchive, history: History, index: number): Promise<boolean> {
  let { fromUs, toUs } = history;
  while (!archive.has(index) && toUs - fromUs > SEARCH_US_MIN) {
    const middleUs = Math.floor((fromUs + toUs) / 2);
    // oxlint-disable-next-line no-await-in-loop -- each step depends on the previous one
    const view = await history.viewAt(middleUs);
    collect(archive, view);
    // The commit index is volatile, so it is too low after a restart. The compaction point is
    // durable, so use it too.
    const compacted = view.nodes.map(({ entries }) => (entries[0]?.index ?? 1) - 1);
    if (Math.max(committedIndex(view), ...compacted) < index) fromUs = middleUs;
    else toUs = middleUs;
  }
  if (!archive.has(index)) collect(archive, await history.viewAt(toUs));
  return archive.has(index);
}

/** Adds the committed entries in `range` to the archive, as far as they were recorded. */
export async function fillArchive(
  archive: EntryArchive,
  history: History,
  { from, to }: VisibleRange,
): Promise<void> {
  if (archive.size > ARCHIVE_ENTRIES_MAX) archive.clear();
  // A view has many more entries than the table has columns, so two searches cover the range.
  await search(archive, history, to);
  await search(archive, history, from);
}

/** Returns the last index through which the node's log is known to hold committed entries. */
function committedThrough(view: ClusterView, { entries: [first], commitIndex }: ClusterNode) {
  if (first === undefined) return commitIndex;
  // If one entry is committed, so are all entries before it (Log Matching, section 5.3).
  const isCommitted = view.nodes.some(
    (other) => other.commitIndex >= first.index && entryAt(other, first.index)?.term === first.term,
  );
  return isCommitted ? Math.max(commitIndex, first.index) : commitIndex;
}

/** Returns the view with each node's entries in `range` filled in from the archive. */
export function withEarlierEntries(
  view: ClusterView,
  archive: EntryArchive,
  { from, to }: VisibleRange,
): ClusterView {
  const nodes = view.nodes.map((node) => {
    const unseenTo = (node.entries[0]?.index ?? node.lastIndex + 1) - 1;
    const earlier: EntryView[] = [];
    const last = Math.min(to, unseenTo, committedThrough(view, node));
    for (let index = last; index >= Math.max(from, node.firstIndex); index -= 1) {
      const entry = archive.get(index);
      if (entry !== undefined) earlier.unshift(entry);
      else if (earlier.length > 0) break;
    }
    // A node's entries must be consecutive.
    if (earlier.at(-1)?.index === unseenTo)
      return { ...node, entries: [...earlier, ...node.entries] };
    return earlier.length > 0 && unseenTo >= to ? { ...node, entries: earlier } : node;
  });
  return { ...view, nodes };
}
