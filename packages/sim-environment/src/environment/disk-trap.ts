/**
 * Crashes a process at a chosen disk operation: while it writes, receives or reads a snapshot,
 * while it preallocates, starts, closes or removes a WAL segment, or while it installs a snapshot.
 */
import type { MemoryDiskOperation } from "@raftarium/storage/testing";

export const TRAP_TARGETS = ["snapshot", "segment", "installation"] as const;
export type TrapTarget = (typeof TRAP_TARGETS)[number];

/** Called with a short description of the interrupted operation. */
export type TrapListener = (operation: string) => void;

/**
 * The number of fsyncs that set up a new WAL segment: one after preallocation and one after the
 * header. Later fsyncs are for appends.
 */
const SEGMENT_SETUP_SYNCS = 2;

export class DiskTrap {
  readonly #classifiers = {
    snapshot: createSnapshotClassifier(),
    segment: createSegmentClassifier(),
    installation: classifyInstallationStep,
  };
  readonly #armed = new Map<TrapTarget, { count: number; onTriggered: TrapListener }>();

  /**
   * Arms the trap to fire after skipping `count` relevant disk operations. A null callback disarms
   * it.
   */
  set(target: TrapTarget, count: number, onTriggered: TrapListener | null): void {
    if (onTriggered === null) this.#armed.delete(target);
    else this.#armed.set(target, { count, onTriggered });
  }

  /**
   * Checks whether a disk operation fires an armed trap, and if so returns the function that
   * crashes the process. Must be called for every disk operation.
   */
  inspect(operation: MemoryDiskOperation): (() => void) | null {
    if (this.#armed.size === 0) return null;
    return (
      this.#step("snapshot", operation) ??
      this.#step("segment", operation) ??
      this.#step("installation", operation)
    );
  }

  #step(target: TrapTarget, operation: MemoryDiskOperation): (() => void) | null {
    const trap = this.#armed.get(target);
    const name = this.#classifiers[target](operation);
    if (trap === undefined || name === null) return null;
    trap.count -= 1;
    if (trap.count >= 0) return null;
    this.#armed.delete(target);
    return () => trap.onTriggered(name);
  }
}

/**
 * Returns the name of the snapshot or WAL segment step that a disk operation performs, or null if
 * the operation is irrelevant to the trap.
 */
type StepClassifier = (operation: MemoryDiskOperation) => string | null;

function createSnapshotClassifier(): StepClassifier {
  /** True after a snapshot was renamed, so the next directory fsync belongs to that snapshot. */
  let wasRenamed = false;
  return ({ kind, path }) => {
    const isOfSnapshot = path.startsWith("snapshot-");
    if (!isOfSnapshot && !(kind === "sync-directory" && wasRenamed)) return null;
    wasRenamed = kind === "rename";
    const origin = path.endsWith("received.tmp")
      ? "received"
      : path.endsWith("local.tmp")
        ? "own"
        : "finished";
    return `${kind} of a snapshot, ${origin}`;
  };
}

/** The trap is armed when the last chunk arrives, so every change counts, including the WAL's reset. */
function classifyInstallationStep({ kind, path }: MemoryDiskOperation): string | null {
  if (kind === "read" || kind === "list") return null;
  return `${kind} of ${path.startsWith("log-") ? "the WAL" : "a snapshot"}, during an installation`;
}

function createSegmentClassifier(): StepClassifier {
  /** Number of fsyncs of each new segment since the trap was armed. */
  const syncs = new Map<string, number>();
  return ({ kind, path }) => {
    if (!path.startsWith("log-") || kind === "read") return null;
    if (kind === "open") syncs.set(path, 0);
    if (kind === "write" || kind === "sync") {
      const count = syncs.get(path) ?? SEGMENT_SETUP_SYNCS;
      if (count >= SEGMENT_SETUP_SYNCS) return null;
      if (kind === "sync") syncs.set(path, count + 1);
    } else if (kind === "remove") syncs.delete(path);
    return `${kind} of a segment`;
  };
}
