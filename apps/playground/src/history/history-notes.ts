/** Formats the remarks that say which operations the linearizability verdict does not cover. */
import { pluralize } from "@raftarium/bytes";
import type { Value } from "@raftarium/linearizability";
import type { ClientHistory, UncheckedRequestKind } from "./client-history.ts";
import type { StaleRead } from "./stale-reads.ts";

const KEYS_NAMED_MAX = 20;
const STALE_NAMED_MAX = 5;

const UNCHECKED_LABELS: Readonly<
  Record<UncheckedRequestKind, readonly [one: string, many: string]>
> = {
  "serializable-read": ["serializable read", "serializable reads"],
  "wide-read": ["read of a range or a revision", "reads of ranges or revisions"],
  transaction: ["transaction", "transactions"],
  "wide-write": [
    "range delete or put with ignore_value",
    "range deletes or puts with ignore_value",
  ],
};

/**
 * Returns the remarks that accompany a client history, such as which operations were not checked.
 * Each is a phrase without a final period.
 */
export function historyCoverageNotes(clients: ClientHistory): readonly string[] {
  const excludedKeys = clients.excludedKeys();
  const unchecked = [...clients.unchecked()].map(([kind, count]) => {
    const [one, many] = UNCHECKED_LABELS[kind];
    return pluralize(count, one, many);
  });
  const notes: string[] = [];
  if (excludedKeys.length > 0) {
    notes.push(`keys excluded because of external writes: ${formatKeys(excludedKeys)}`);
  }
  if (unchecked.length > 0) notes.push(`not checked: ${unchecked.join(", ")}`);
  if (clients.isFull()) notes.push("later operations were not recorded");
  return notes;
}

/** Returns sentences that describe stale serializable reads and explain why they are allowed. */
export function formatStaleReads(stale: readonly StaleRead[]): readonly string[] {
  if (stale.length === 0) return [];
  const named = stale.slice(0, STALE_NAMED_MAX).map(({ read, current }) => {
    const { client, key, value } = read;
    return (
      `Client ${client} read ${key} = ${formatValue(value)} when ${key} = ${formatValue(current)} ` +
      "had been acknowledged: stale, and allowed."
    );
  });
  const more = stale.length - named.length;
  return [
    ...named,
    ...(more > 0 ? [`Stale reads not listed here: ${more}.`] : []),
    "A serializable read is served from one node's local state. Unlike a linearizable read, it does not " +
      "confirm with a majority that this state is current.",
  ];
}

function formatValue(value: Value): string {
  return value === null ? "nothing" : JSON.stringify(value);
}

function formatKeys(keys: readonly string[]): string {
  const more = keys.length - KEYS_NAMED_MAX;
  return `${keys.slice(0, KEYS_NAMED_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
