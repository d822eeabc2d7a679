/**
 * Crashes a process at a chosen disk operation: while it writes, receives or reads a snapshot, or
 * while it preallocates, starts, closes or removes a WAL segment.
 */
import type { MemoryDiskOperation } from "@raftarium/storage/testing";

export type TrapPlace = "snapshot" | "segment";

/** Called with a short description of the interrupted operation. */
export type Sprung = (operation: string) => void;

/**
 * A new segment is fsynced after preallocation and after its header. Later fsyncs are for appends.
 */
const SYNCS_OF_A_BEGINNING = 2;

export class DiskTrap {
  readonly #watchers = { snapshot: watchSnapshots(), segment: watchSegments() };
  readonly #armed = new Map<TrapPlace, { count: number; sprung: Sprung }>();

  /** Arms the trap to fire after skipping `count` steps. A null callback disarms it. */
  set(place: TrapPlace, count: number, sprung: Sprung | null): void {
    if (sprung === null) this.#armed.delete(place);
    else this.#armed.set(place, { count, sprung });
  }

  /**
   * Inspects a disk operation. If the trap fires, returns the function that crashes the process.
   * Must be called for every operation.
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

/**
 * Returns the name of the step that an operation performs, or null if it is not a relevant step.
 */
type Watcher = (operation: MemoryDiskOperation) => string | null;

function watchSnapshots(): Watcher {
  /** True after a snapshot was renamed, so the next directory fsync belongs to that snapshot. */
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
  /** Number of fsyncs of each new segment since the trap was armed. */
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
