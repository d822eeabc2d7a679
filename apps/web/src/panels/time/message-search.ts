/** Describes messages in the time diagram, and matches them against search queries. */
import type { MessageFlight } from "@raftarium/observer";
import { capitalized, messageText } from "@raftarium/narration";
import { formatDeliveryStatus } from "../../stage/delivery-status.ts";
import { nodeName } from "../../state/node-names.ts";
import type { EntryRef } from "../../state/ui.ts";
import type { AppServices } from "../../state/hooks.ts";
import { formatMoment } from "../../ui/clock.ts";

/** Returns three lines about a message: its route, its content and its delivery status. */
export function describeFlight(flight: MessageFlight): readonly [string, string, string] {
  const { source, target, message } = flight;
  return [
    `From node ${nodeName(source)} to node ${nodeName(target)}`,
    capitalized(messageText(message)),
    formatDeliveryStatus(flight),
  ];
}

/** Returns the notice for a search without a match among the messages since `retainedFromUs`. */
export function noMatchText(services: AppServices, retainedFromUs: number): string {
  const since = formatMoment(services, retainedFromUs);
  if (since.startsWith("00:00.0")) return "No message matches the search.";
  return `No message since ${since} matches the search. Earlier ones are not kept.`;
}

/** Returns true if the message is an AppendEntries request that contains the entry at `index`. */
function carries({ message }: MessageFlight, index: number): boolean {
  const { kind, reply, prevLogIndex, entryCount } = message;
  if (kind !== "append" || reply) return false;
  return index > prevLogIndex && index <= prevLogIndex + entryCount;
}

/**
 * Returns the last entry that a message carried, as a position in the receiver's log, or null if it
 * carried none.
 */
export function lastCarriedEntry(flight: MessageFlight | null): EntryRef | null {
  if (flight === null) return null;
  const { target, message } = flight;
  const index = message.prevLogIndex + message.entryCount;
  return carries(flight, index) ? { nodeId: target, index } : null;
}

/** Returns a search query for the messages that carried the log entry at `index`. */
export function entryQuery(index: number): string {
  return `index ${index}`;
}

const ENTRY_QUERY = /^index (\d+)$/;
/** Splits a query into phrases, keeping a number together with its keyword, as in `term 3`. */
const PHRASES = /\b(?:term|node|index|commit) \d+\b|\S+/g;

/**
 * Returns true if the text contains the phrase. Numbers match whole, so `term 3` does not match
 * `term 30`.
 */
function containsPhrase(text: string, phrase: string): boolean {
  // As parts of other words, "no" would match every "node".
  if (phrase === "no") return /\brejected\b/.test(text);
  if (phrase === "yes") return /\b(?:granted|accepted)\b/.test(text);
  if (!phrase.includes(" ")) return text.includes(phrase);
  return text.split(phrase).some((after, at) => at > 0 && !/^\d/.test(after));
}

/**
 * Returns a predicate for the messages whose description contains every phrase of the query, or
 * null for an empty query. The query `index 7` matches the messages that carried that entry.
 */
export function createMessageMatcher(query: string): ((flight: MessageFlight) => boolean) | null {
  const [, index] = ENTRY_QUERY.exec(query.trim().toLowerCase()) ?? [];
  if (index !== undefined) return (flight) => carries(flight, Number(index));
  const phrases = query.toLowerCase().replaceAll(/\s+/g, " ").match(PHRASES);
  if (phrases === null) return null;
  const cache = new WeakMap<MessageFlight, boolean>();
  return (flight) => {
    let found = cache.get(flight);
    if (found === undefined) {
      // Link faults name messages by their kind, such as `pre-vote`, so that matches too.
      const text = [...describeFlight(flight), flight.message.kind].join(" ").toLowerCase();
      found = phrases.every((phrase) => containsPhrase(text, phrase));
      cache.set(flight, found);
    }
    return found;
  };
}
