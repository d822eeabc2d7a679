/**
 * Finds out which committed entries this page's clients wrote, and which came from elsewhere, such
 * as a node's own port. Nodes report what each entry does to keys, and the same is known of our
 * clients' writes: an entry that equals none of them is somebody else's. What a key held before it
 * was first used here does not matter.
 */
import { textOf } from "@raftarium/kv";
import type { CommandIntent, EntryView, KeyWrite, Observation } from "@raftarium/observer";

/**
 * The most entries that are kept while an earlier one is missing, in case another node reports it
 * yet.
 */
const COUNTED_MAX = 20_000;

/** Entries that a node has reported, and not yet as committed. */
type Log = Map<number, EntryView>;

export class ForeignWrites {
  /** Our keys as nodes report them, by name. */
  readonly #touched = new Map<string, string>();
  readonly #foreign = new Set<string>();
  /** How many writes of ours have not been seen as entries yet, by what they do. */
  readonly #expected = new Map<string, number>();
  readonly #logs = new Map<number, Log>();
  /**
   * Committed entries that were reported: all up to `through` but for a counted number, and these.
   */
  readonly #counted = new Set<number>();
  #through = 0;
  #missed = 0;
  #isBegun = false;
  /** The highest index that nodes already had when they were first seen. */
  #startIndex = 0;
  #commitIndex = 0;
  #okCount = 0;
  #matchedCount = 0;
  #unreadableCount = 0;

  /** From now on our clients use this key. `name`: what `keys` calls it. */
  touch(key: Uint8Array, name: (key: Uint8Array) => string): void {
    this.#begin();
    this.#touched.set(name(key), textOf(key));
  }

  /** A write of ours begins; call the returned function with its outcome, if there is one. */
  expect(intent: CommandIntent): (outcome: "ok" | "fail" | "unknown") => void {
    this.#begin();
    const name = nameOf(intent);
    this.#expected.set(name, (this.#expected.get(name) ?? 0) + 1);
    return (outcome) => {
      if (outcome === "ok") this.#okCount += 1;
      const count = this.#expected.get(name) ?? 0;
      if (outcome === "fail" && count > 0) this.#expected.set(name, count - 1);
    };
  }

  observe(observations: readonly Observation[]): void {
    for (const { nodeId, body } of observations) {
      switch (body.kind) {
        case "node-view":
          if (!this.#logs.has(nodeId))
            this.#startIndex = Math.max(this.#startIndex, body.view.lastIndex);
          this.#logs.delete(nodeId);
          this.#append(nodeId, body.view.entries);
          this.#advance(nodeId, body.view.commitIndex);
          break;
        case "log-appended":
          this.#append(nodeId, body.entries);
          break;
        case "log-truncated":
          for (const index of this.#logs.get(nodeId)?.keys() ?? []) {
            if (index >= body.fromIndex) this.#logs.get(nodeId)?.delete(index);
          }
          break;
        case "commit-advanced":
          this.#advance(nodeId, body.commitIndex);
          break;
        default:
      }
    }
  }

  /** Keys that others wrote after they were first touched here. */
  keys(): readonly string[] {
    return [...this.#foreign];
  }

  /** The number of entries that others may have written to keys that no node named. */
  unseenCount(): number {
    const unseen = this.#commitIndex - this.#through - this.#counted.size + this.#missed;
    // Acknowledged writes of ours are among the missing entries.
    return (
      Math.max(0, unseen - Math.max(0, this.#okCount - this.#matchedCount)) + this.#unreadableCount
    );
  }

  #begin(): void {
    if (this.#isBegun) return;
    this.#isBegun = true;
    this.#through = Math.max(this.#commitIndex, this.#startIndex);
    this.#commitIndex = this.#through;
  }

  /** Counts each entry once, whichever node reports it first. */
  #committed({ index, kind, intent }: EntryView): void {
    if (!this.#isBegun || index <= this.#through || this.#counted.has(index)) return;
    this.#counted.add(index);
    this.#settle(0);
    while (this.#counted.size > COUNTED_MAX) this.#settle(1);
    if (kind !== "command") return;
    const name = intent === undefined ? "" : nameOf(intent);
    const count = this.#expected.get(name) ?? 0;
    if (count > 0) {
      this.#matchedCount += 1;
      if (count === 1) this.#expected.delete(name);
      else this.#expected.set(name, count - 1);
      return;
    }
    const answers = [...this.#touched].map(
      ([key, shown]) => [key, changes(intent, shown)] as const,
    );
    for (const [key, answer] of answers) if (answer === "yes") this.#foreign.add(key);
    if (answers.some(([, answer]) => answer === "perhaps")) this.#unreadableCount += 1;
  }

  /** Moves `through` past this many missing entries, and then as far as it can. */
  #settle(over: number): void {
    this.#through += over;
    this.#missed += over;
    while (this.#counted.delete(this.#through + 1)) this.#through += 1;
  }

  #advance(nodeId: number, toIndex: number): void {
    this.#commitIndex = Math.max(this.#commitIndex, toIndex);
    const log = this.#logs.get(nodeId);
    for (const [index, entry] of log ?? []) {
      if (index > toIndex) continue;
      this.#committed(entry);
      log?.delete(index);
    }
  }

  #append(nodeId: number, entries: readonly EntryView[]): void {
    const log = this.#logs.get(nodeId) ?? new Map<number, EntryView>();
    this.#logs.set(nodeId, log);
    for (const entry of entries) log.set(entry.index, entry);
  }
}

/** Equal for equal writes. */
function nameOf({ writes, conditional }: CommandIntent): string {
  return JSON.stringify([
    conditional,
    ...writes.map(({ key, scope, deletes, value }) => [key, scope, deletes, value]),
  ]);
}

/** Whether an entry of somebody else's changes this key. */
function changes(intent: CommandIntent | undefined, key: string): "yes" | "no" | "perhaps" {
  if (intent === undefined) return "perhaps";
  const isIt = (write: KeyWrite): boolean =>
    write.scope === "prefix" ? key.startsWith(write.key) : write.key === key;
  if (intent.writes.some(isIt)) return "yes";
  return intent.writes.some(({ scope }) => scope === "range") ? "perhaps" : "no";
}
