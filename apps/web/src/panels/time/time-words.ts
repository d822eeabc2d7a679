/** What the diagram of time says in words. */
import type { MessageFlight } from "@raftarium/observer";
import { capitalised, messageText } from "@raftarium/words";
import { fateWords } from "../../stage/fate.ts";
import { nodeName } from "../../state/node-names.ts";
import type { EntryPlace } from "../../state/ui.ts";
import { clockWords } from "../../ui/format.ts";

/** The way, what it says, what became of it. */
export function flightWords(flight: MessageFlight): readonly [string, string, string] {
  const { source, target, message } = flight;
  return [
    `From node ${nodeName(source)} to node ${nodeName(target)}`,
    capitalised(messageText(message)),
    fateWords(flight),
  ];
}

/** That no message was found. @param keptUs since when messages are kept, from the start on. */
export function noneWords(keptUs: number): string {
  const since = clockWords(keptUs);
  if (since === clockWords(0)) return "No message says that.";
  return `No message since ${since} says that. Earlier ones are not kept.`;
}

/** Whether it brought an entry to its receiver. */
function carries({ message }: MessageFlight, index: number): boolean {
  const { kind, reply, prevLogIndex, entryCount } = message;
  if (kind !== "append" || reply) return false;
  return index > prevLogIndex && index <= prevLogIndex + entryCount;
}

/** The last entry that it brought, where it brought it; null: none. */
export function carriedBy(flight: MessageFlight | null): EntryPlace | null {
  if (flight === null) return null;
  const { target, message } = flight;
  const index = message.prevLogIndex + message.entryCount;
  return carries(flight, index) ? { nodeId: target, index } : null;
}

/** What finds those that carried an entry, as it is typed. */
export function entryFinder(index: number): string {
  return `index ${index}`;
}

const ENTRY = /^index (\d+)$/;
/** A number belongs to the word that says what it counts. */
const PHRASES = /\b(?:term|node|index|commit) \d+\b|\S+/g;

/** `term 3` is not in `term 30`. */
function says(text: string, phrase: string): boolean {
  if (!phrase.includes(" ")) return text.includes(phrase);
  return text.split(phrase).some((after, at) => at > 0 && !/^\d/.test(after));
}

/** Whether all that was typed is in what a message would say; `index 7`: whether it carried that entry. */
export function finderOf(typed: string): ((flight: MessageFlight) => boolean) | null {
  const [, index] = ENTRY.exec(typed.trim().toLowerCase()) ?? [];
  if (index !== undefined) return (flight) => carries(flight, Number(index));
  const wanted = typed.toLowerCase().replaceAll(/\s+/g, " ").match(PHRASES);
  if (wanted === null) return null;
  const known = new WeakMap<MessageFlight, boolean>();
  return (flight) => {
    let found = known.get(flight);
    if (found === undefined) {
      const text = flightWords(flight).join(" ").toLowerCase();
      found = wanted.every((phrase) => says(text, phrase));
      known.set(flight, found);
    }
    return found;
  };
}
