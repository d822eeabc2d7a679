/** Recognizes the copies of a command that differ only because protobuf or JSON has transported them. */
import { dropOldest } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { DEPTH_MAX, canonicalCommandText } from "../fields.ts";
import type { ParsedEntry } from "../entries.ts";

/** Protobuf's default values. A 64-bit integer may be a string, and `b''` is Python's empty bytes. */
const DEFAULTS = new Set<unknown>([undefined, null, false, 0, "0", "", "b''"]);
const ENTRIES_MAX = 100_000;

/** Returns true if the commands are equal, except for default values that one of them omits. */
export function isSameCommand(one: unknown, other: unknown): boolean {
  return omitsOnlyDefaults(one, other, 0) || omitsOnlyDefaults(other, one, 0);
}

function omitsOnlyDefaults(sparse: unknown, full: unknown, depth: number): boolean {
  if (depth >= DEPTH_MAX) return true;
  const isOmitted = sparse === undefined || sparse === null;
  if (full === undefined || full === null) return isOmitted;
  if (typeof full !== "object") {
    if (isOmitted) return DEFAULTS.has(full);
    return canonicalCommandText(sparse) === canonicalCommandText(full);
  }
  if (!isOmitted && typeof sparse !== "object") return false;
  // JSON delivers a named tuple of Python as the list of its values.
  if (!isOmitted && Array.isArray(sparse) !== Array.isArray(full))
    return omitsOnlyDefaults(Object.values(sparse), Object.values(full), depth);
  const sparseFields = new Map(Object.entries(sparse ?? {}));
  const fullFields = new Map(Object.entries(full));
  // Protobuf omits no element of a list.
  if (Array.isArray(full) && sparseFields.size !== full.length) return false;
  return [...new Set([...sparseFields.keys(), ...fullFields.keys()])].every((name) =>
    omitsOnlyDefaults(sparseFields.get(name), fullFields.get(name), depth + 1),
  );
}

/** Compares only the fields that both copies have, because protobuf omits an enum's first value. */
function isSameOperation(one: ParsedEntry, other: ParsedEntry): boolean {
  return Object.entries(one.operation ?? {}).every(([name, value]) =>
    isSameCommand(value, other.operation?.[name] ?? value),
  );
}

export interface EntryCopy {
  readonly nodeId: NodeId;
  readonly entry: ParsedEntry;
}

/** Remembers the first printed copy of the entry with each index and term. */
export class FirstCopies {
  readonly #copies = new Map<string, EntryCopy>();

  get(index: LogIndex, term: Term): EntryCopy | undefined {
    return this.#copies.get(`${index}/${term}`);
  }

  /** Returns the first copy if `entry` has the same command, because the checks compare descriptions. */
  intern(nodeId: NodeId, index: LogIndex, entry: ParsedEntry): ParsedEntry {
    const first = this.get(index, entry.term)?.entry;
    if (first === undefined) {
      this.#copies.set(`${index}/${entry.term}`, { nodeId, entry });
      dropOldest(this.#copies, ENTRIES_MAX);
      return entry;
    }
    const isSame =
      first.description === entry.description ||
      (isSameCommand(first.command, entry.command) && isSameOperation(first, entry)) ||
      // An omitted field can change which fields of an entry are taken for its command.
      isSameCommand(first.printed, entry.printed);
    return isSame ? first : entry;
  }
}
