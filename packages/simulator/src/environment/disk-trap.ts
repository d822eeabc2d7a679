/**
 * Lets a process crash in the midst of a certain step: of a snapshot that is made, received or read,
 * or of the log's segments, which are made ahead of time, begun, left and removed.
 */
import type { MemoryDiskOperation } from "@raftarium/storage/testing";

export type TrapPlace = "snapshot" | "segment";

/** Called with the operation that was interrupted, in a few words. */
export type Sprung = (operation: string) => void;

/** A segment's bytes are synced when it is made, and again when it is begun. After that it's in use. */
const SYNCS_OF_A_BEGINNING = 2;

export class DiskTrap {
  readonly #watchers = { snapshot: watchSnapshots(), segment: watchSegments() };
  readonly #armed = new Map<TrapPlace, { count: number; sprung: Sprung }>();

  /** Sets the trap for the step after `count` others; `sprung` null: removes it. */
  set(place: TrapPlace, count: number, sprung: Sprung | null): void {
    if (sprung === null) this.#armed.delete(place);
    else this.#armed.set(place, { count, sprung });
  }

  /**
   * To be called for every operation. Not null: the process must crash now, and this is called with
   * the operation.
   */
  watch(operation: MemoryDiskOperation): (() => void) | null {
    if (this.#armed.size === 0) return null;
    return this.#step("snapshot", operation) ?? this.#step("segment", operation);
  }

  #step(place: TrapPlace, operation: MemoryDiskOperation): (() => void) | null {
    const trap = this.#armed.get(place);
    const name = this.#watchers[place](operation);
    if (trap === undefined || name === null) return null;
    trap.count -= 1;
    if (trap.count >= 0) return null;
    this.#armed.delete(place);
    return () => trap.sprung(name);
  }
}

/** Names the step that an operation is; null: it is none. */
type Watcher = (operation: MemoryDiskOperation) => string | null;

function watchSnapshots(): Watcher {
  /** The directory is to be synced because a snapshot got its name. */
  let isNamed = false;
  return ({ kind, path }) => {
    const isOfSnapshot = path.startsWith("snapshot-");
    if (!isOfSnapshot && !(kind === "sync-directory" && isNamed)) return null;
    isNamed = kind === "rename";
    const whose = path.endsWith("received.tmp")
      ? "received"
      : path.endsWith("local.tmp")
        ? "own"
        : "finished";
    return `${kind} of a snapshot, ${whose}`;
  };
}

function watchSegments(): Watcher {
  /** How often the newest segments were synced since the trap was set. */
  const syncs = new Map<string, number>();
  return ({ kind, path }) => {
    if (!path.startsWith("log-") || kind === "read") return null;
    if (kind === "open") syncs.set(path, 0);
    if (kind === "write" || kind === "sync") {
      const count = syncs.get(path) ?? SYNCS_OF_A_BEGINNING;
      if (count >= SYNCS_OF_A_BEGINNING) return null;
      if (kind === "sync") syncs.set(path, count + 1);
    } else if (kind === "remove") syncs.delete(path);
    return `${kind} of a segment`;
  };
}
