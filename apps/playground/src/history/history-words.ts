/** What a reader of the clients' history must know: of what its verdict does not speak. */
import type { Value } from "@raftarium/checker";
import type { ClientHistory, Unjudged } from "./client-history.ts";
import type { StaleRead } from "./stale-reads.ts";

const KEYS_NAMED_MAX = 20;
const STALE_NAMED_MAX = 5;

const UNJUDGED_WORDS: Readonly<Record<Unjudged, readonly [one: string, many: string]>> = {
  "serializable-read": ["serializable read", "serializable reads"],
  "wide-read": ["read of a range or a revision", "reads of ranges or revisions"],
  transaction: ["transaction", "transactions"],
  "wide-write": ["write of a range or to an old value", "writes of ranges or to old values"],
};

/** Each in words without a full stop. */
export function notesOf(clients: ClientHistory): readonly string[] {
  const foreign = clients.foreignKeys();
  const unjudged = [...clients.unjudged()].map(([kind, count]) => {
    const [one, many] = UNJUDGED_WORDS[kind];
    return `${count} ${count === 1 ? one : many}`;
  });
  const notes: string[] = [];
  if (foreign.length > 0) {
    notes.push(`keys left out, because others wrote them: ${namesOf(foreign)}`);
  }
  if (unjudged.length > 0) notes.push(`not judged: ${unjudged.join(", ")}`);
  if (clients.isFull()) notes.push("what came later was not kept");
  return notes;
}

/** Whole sentences about old values that were read, as they may be. */
export function staleWords(stale: readonly StaleRead[]): readonly string[] {
  if (stale.length === 0) return [];
  const named = stale.slice(0, STALE_NAMED_MAX).map(({ read, current }) => {
    const { client, key, value } = read;
    return (
      `Client ${client} read ${key} = ${valueWords(value)} when ${key} = ${valueWords(current)} ` +
      "had been acknowledged: stale, and allowed."
    );
  });
  const more = stale.length - named.length;
  return [
    ...named,
    ...(more > 0 ? [`So were ${more} more.`] : []),
    "A serializable read is answered by one node from what it has; it asks no majority whether " +
      "there is anything newer. A linearizable read does.",
  ];
}

function valueWords(value: Value): string {
  return value === null ? "nothing" : JSON.stringify(value);
}

function namesOf(keys: readonly string[]): string {
  const more = keys.length - KEYS_NAMED_MAX;
  return `${keys.slice(0, KEYS_NAMED_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
