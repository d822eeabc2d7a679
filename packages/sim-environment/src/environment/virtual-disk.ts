/** A node's virtual disk, used by the real storage code. A crash may lose its unsynced writes. */
import { NO_DISK_FAULT } from "@raftarium/faults";
import type { Storage } from "@raftarium/node";
import type { DelayedEvent } from "@raftarium/observer";
import { MemoryDisk, type MemoryDiskOperation } from "@raftarium/storage/testing";
import { openStorage, type StorageError } from "@raftarium/storage";
import { createRng, type Rng } from "../base/rng.ts";
import type { NodeCauseMonitor } from "../checks/monitor.ts";
import { corruptDurableData, isTruncation } from "./bit-rot.ts";
import { startFactOf } from "../checks/entry-facts.ts";
import { createDiskInvariants, type DiskInvariants } from "../checks/disk-invariants.ts";
import { DiskTrap } from "./disk-trap.ts";
import type { VirtualDiskFault } from "../base/host-faults.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import type { NodeSettings } from "../base/swarm-settings.ts";
import type { Environment } from "../base/environment.ts";

type VirtualDiskPorts = Pick<Environment, "timeline" | "counts" | "checker"> & {
  readonly nodeId: number;
  readonly swarm: NodeSettings;
  readonly rng: Rng;
};

export interface DiskFile {
  readonly path: string;
  /** The file's size. The range between the end of `bytes` and `size` contains zeros. */
  readonly size: number;
  readonly bytes: Uint8Array;
}

interface Operation {
  /** Virtual time at which the operation completes. */
  readonly atUs: number;
  /** The process that waits for an fsync which a fault delays, or null for other operations. */
  readonly delayedFor: object | null;
  readonly issued: MemoryDiskOperation;
  readonly complete: () => void;
}

const FAILING_KINDS: ReadonlySet<MemoryDiskOperation["kind"]> = new Set([
  "write",
  "sync",
  "allocate",
  "rename",
  "sync-directory",
]);
/**
 * Operations that fail after the data is in the page cache: it is readable but may never be
 * durable.
 */
const SYNCING_KINDS: typeof FAILING_KINDS = new Set(["sync", "sync-directory"]);
/** Operations after which recovery finds the same data as before. */
const READING_KINDS: typeof FAILING_KINDS = new Set(["read", "list", "close"]);
/**
 * Operations that can remove data that recovery needs. Recovery is checked more often after them.
 */
const DESTRUCTIVE_KINDS: typeof FAILING_KINDS = new Set(["remove", "rename", "truncate"]);
const DESTRUCTIVE_CHECK_FACTOR = 8;
/**
 * Factor by which a recovery check is more likely when a node restarts with unsynced data, because
 * the node relies on that data from then on.
 */
const RESTART_CHECK_FACTOR = 50;
/**
 * Recovery is checked after each of this many changes that follow an interrupted installation, because
 * the node's next snapshot would hide a WAL that recovery has not reset.
 */
const CHECKS_AFTER_INSTALLATION = 30;
/** Recovery from a larger disk is checked proportionally less often, to bound its cost. */
const CHECKED_BYTES_MAX = 48 * 1024;
const CORRUPTION_CODES: ReadonlySet<StorageError["code"]> = new Set([
  "CORRUPT_LOG",
  "CORRUPT_SNAPSHOT",
]);
const DIRECTORY_ID_MAX = 2 ** 48;
const RESERVE_BYTES = 4096;
/** Latency of an operation that the page cache serves without an fsync. */
const CACHE_US = 5;
/** Cap on the sampled fsync latency, so that a healed cluster can meet its liveness bound. */
const SYNC_US_MAX = 2_000_000;
/** Fraction of crashes that are power losses. The others only kill the process. */
const POWER_LOSS_SHARE = 0.7;

export class VirtualDisk {
  /** The data directory's ID, which is random unless `load` sets it. */
  directoryId: number;
  /** The cluster name stored in the disk's files. */
  cluster = "simulated";
  /** True once durable data was corrupted. The node must never vote with this disk again. */
  isCorrupted = false;
  /** True once the liveness phase relies on this disk, which ends its slow snapshot reads. */
  #isHealed = false;
  /** The currently injected fault. */
  #fault: VirtualDiskFault = NO_DISK_FAULT;
  /** The size of the disk, which healing does not change. */
  #capacityBytes = Number.MAX_SAFE_INTEGER;
  readonly trap = new DiskTrap();
  readonly #ports: VirtualDiskPorts;
  readonly #disk: MemoryDisk;
  readonly #invariants: DiskInvariants;
  #failureCount = 0;
  /** True once the last process that started on this disk has recovered its storage. */
  #isOpen = false;
  #hasDeletedSegment = false;
  /** True if the injected corruption has truncated a WAL segment to zero length. */
  #hasEmptiedSegment = false;
  /** Operations issued while the disk hangs, or null if it is not hung. */
  #held: (() => void)[] | null = null;
  #enterNode: ((task: () => void) => void) | null = null;
  /** Operations in flight. There are only a few at a time. */
  readonly #inFlight: Operation[] = [];
  /**
   * Offset added to the disk's clock while an operation is completed ahead of schedule, so that the
   * operation's measured latency stays the same.
   */
  #aheadUs = 0;
  /** The monitor of the member that runs on this disk, or null if nothing is monitored. */
  #monitor: NodeCauseMonitor | null = null;
  /** Samples the recovery checks. It is separate, so that their rate does not change the run. */
  readonly #checkRng: Rng;
  #forcedChecksLeft = 0;

  constructor(ports: VirtualDiskPorts) {
    this.#ports = ports;
    this.#disk = new MemoryDisk({
      schedule: (operation, complete) => this.#schedule(operation, complete),
      fault: (operation) => this.#failureOf(operation),
      nowUs: () => ports.timeline.nowUs() + this.#aheadUs,
    });
    this.#invariants = createDiskInvariants(
      this.#disk,
      createViolationReporter(ports.checker, ports.nodeId),
    );
    this.directoryId = ports.rng.integer(1, DIRECTORY_ID_MAX);
    this.#checkRng = createRng(this.directoryId);
  }

  #schedule(operation: MemoryDiskOperation, complete: () => void): void {
    const { timeline } = this.#ports;
    const enter = this.#enterNode;
    const triggerCrash = this.trap.inspect(operation);
    if (triggerCrash !== null) timeline.soon(triggerCrash);
    this.#reachProbes(operation);
    const begin = (): void => {
      const durationUs = this.#durationUs(operation);
      const atUs = timeline.nowUs() + durationUs;
      const isDelayed = this.#fault.delayMs > 0 && SYNCING_KINDS.has(operation.kind);
      const delayedFor = isDelayed ? enter : null;
      const started = { atUs, delayedFor, issued: operation, complete: () => enter?.(complete) };
      this.#inFlight.push(started);
      timeline.after(durationUs, () => this.#complete(started));
    };
    if (this.#held === null) begin();
    else this.#held.push(begin);
  }

  /** Completes an operation. Repeated calls have no effect. */
  #complete(operation: Operation): void {
    const position = this.#inFlight.indexOf(operation);
    if (position < 0) return;
    this.#inFlight.splice(position, 1);
    operation.complete();
    const { kind } = operation.issued;
    if (READING_KINDS.has(kind)) return;
    this.#maybeCheckRecovery(DESTRUCTIVE_KINDS.has(kind) ? DESTRUCTIVE_CHECK_FACTOR : 1);
  }

  #reachProbes({ kind, path }: MemoryDiskOperation): void {
    if (kind === "rename" && path.startsWith("snapshot-")) {
      this.#monitor?.reach("a snapshot file is renamed");
    } else if (kind === "remove" && this.#isOpen && path.startsWith("log-")) {
      this.#hasDeletedSegment = true;
      this.#monitor?.reach("a WAL segment is deleted");
    } else if (kind === "close" && this.#isOpen && path.startsWith("log-")) {
      this.#monitor?.reach("a WAL segment is started");
    }
  }

  /** @param factor how many times more likely than usual the check should be. */
  #maybeCheckRecovery(factor: number): void {
    const [monitor, rng] = [this.#monitor, this.#checkRng];
    if (monitor === null || this.isCorrupted) return;
    const { swarm, nodeId } = this.#ports;
    const isSampled = rng.happens((swarm.recoveryCheckRate ?? 0) * factor);
    if (this.#forcedChecksLeft > 0) this.#forcedChecksLeft -= 1;
    else if (!isSampled) return;
    if (!rng.happens(CHECKED_BYTES_MAX / this.#usedBytes())) return;
    const options = this.#storageOptions(nodeId);
    monitor.checks.checkRecovery(this.#disk, { monitor, rng, options });
  }

  #storageOptions(nodeId: number) {
    const { segmentBytes, reserveBytes = RESERVE_BYTES } = this.#ports.swarm;
    return { cluster: this.cluster, nodeId, segmentBytes, reserveBytes };
  }

  #usedBytes(): number {
    return this.#disk.files().reduce((sum, { size }) => sum + size, 0);
  }

  /** Makes snapshot reads fast from now on, including those in flight. */
  endSlowReads(): void {
    this.#isHealed = true;
    for (const operation of this.#inFlight) {
      if (operation.issued.kind === "read")
        this.#ports.timeline.soon(() => this.#complete(operation));
    }
  }

  /** Returns the current process's fsyncs that a fault delays. */
  delayedWrites(): DelayedEvent[] {
    const { nodeId: source, timeline } = this.#ports;
    return this.#inFlight
      .filter(({ delayedFor }) => delayedFor !== null && delayedFor === this.#enterNode)
      .map(({ atUs }) => ({ id: atUs, kind: "write", source, leftUs: atUs - timeline.nowUs() }));
  }

  /** Immediately completes the operations due by `untilUs`. Returns false if there were none. */
  completeEarly(untilUs: number): boolean {
    const early = this.#inFlight.filter(({ atUs }) => atUs <= untilUs);
    for (const operation of early) {
      this.#aheadUs = operation.atUs - this.#ports.timeline.nowUs();
      this.#complete(operation);
    }
    this.#aheadUs = 0;
    return early.length > 0;
  }

  #durationUs({ kind, path }: MemoryDiskOperation): number {
    const { swarm, rng, nodeId } = this.#ports;
    if (kind === "sync" || kind === "sync-directory") {
      const syncUs = swarm.syncUsMin + rng.tail(swarm.syncJitterUs);
      return Math.min(syncUs, SYNC_US_MAX) + Math.round(this.#fault.delayMs * 1000);
    }
    const mayReadSlowly = kind === "read" && swarm.snapshotReadUsMax > 0 && !this.#isHealed;
    if (mayReadSlowly && this.#isOpen && path.startsWith("snapshot-")) {
      // Half of the disks stay fast, so that a leader can send snapshots faster than they are restored.
      return nodeId % 2 === 0 ? rng.integer(CACHE_US, swarm.snapshotReadUsMax) : CACHE_US;
    }
    const isWaiting = kind === "write" && swarm.snapshotWriteUs > 0 && path.startsWith("snapshot-");
    return CACHE_US + (isWaiting ? rng.tail(swarm.snapshotWriteUs) : 0);
  }

  #failureOf({ kind, path }: MemoryDiskOperation): "EIO" | null {
    if (kind === "remove") this.#invariants.removing(path);
    else if (kind === "open") this.#invariants.creating(path);
    if (!this.#fault.fail) return null;
    // Reserve every second failure for an fsync. Otherwise the write that precedes nearly every
    // fsync would fail first.
    const failing = this.#failureCount % 2 === 0 ? FAILING_KINDS : SYNCING_KINDS;
    if (!failing.has(kind)) return null;
    this.#failureCount += 1;
    this.#fault = { ...this.#fault, fail: false };
    this.#ports.counts.add("operation failed");
    return "EIO";
  }

  /**
   * Opens the real storage on this disk. Every callback into the node runs through `enter`. `ended`
   * is called if the process must exit or cannot start. Its argument is true if the data is corrupt
   * or belongs to another node or cluster, in which case the process must never restart.
   */
  open(
    openedBy: number,
    monitor: NodeCauseMonitor | null,
    enter: (task: () => void) => void,
    ready: (storage: Storage) => void,
    ended: (isPermanent: boolean) => void,
  ): void {
    const { nodeId, counts } = this.#ports;
    const isForeign = openedBy !== nodeId;
    this.#enterNode = enter;
    this.#monitor = monitor;
    this.#isOpen = false;
    if (this.#hasDeletedSegment)
      monitor?.reach("a node restarts after its oldest segment was deleted");
    const hadUnsyncedData = this.#disk.pendingCount > 0;
    if (hadUnsyncedData) {
      monitor?.reach("a node restarts with unsynced data in the page cache");
    }
    const end = (error: StorageError): void => ended(this.#isPermanentError(error, isForeign));
    openStorage(
      { ...this.#storageOptions(openedBy), disk: this.#disk, onFatal: end },
      (error, storage) => {
        if (error !== null) end(error);
        if (storage === null) return;
        if (isForeign) throw new Error(`storage opened a directory of node ${nodeId}`);
        // An emptied WAL segment counts as corruption only if storage had reported some of its
        // writes as durable. Otherwise storage need not detect the loss.
        if (this.#hasEmptiedSegment && monitor !== null) {
          const start = startFactOf(storage.recovered);
          this.isCorrupted = this.#ports.checker.recoveryProblem(monitor.serverId, start) !== null;
          this.#hasEmptiedSegment = false;
        }
        if (this.isCorrupted) {
          throw new Error("storage opened files whose durable data was corrupted");
        }
        if (storage.torn !== null) {
          counts.add("torn tail cut");
          monitor?.reach("a node restarts with a torn WAL tail");
        }
        const snapshotIndex = storage.recovered.snapshot?.index ?? 0;
        if (monitor && snapshotIndex > this.#ports.checker.durableIndexOf(monitor.serverId)) {
          monitor.reach("a node restarts from a snapshot beyond its durable log");
          this.#forcedChecksLeft = CHECKS_AFTER_INSTALLATION;
        }
        this.#isOpen = true;
        ready(storage);
        if (hadUnsyncedData) this.#maybeCheckRecovery(RESTART_CHECK_FACTOR);
      },
    );
  }

  /**
   * Returns true if a storage error is permanent. Throws if no injected fault can explain the
   * error.
   */
  #isPermanentError({ code, message }: StorageError, isForeign: boolean): boolean {
    const { counts } = this.#ports;
    if (this.isCorrupted && CORRUPTION_CODES.has(code)) {
      counts.add("rotten disk refused");
      return true;
    }
    if (isForeign && code === "FOREIGN_DATA") {
      counts.add("foreign directory refused");
      return true;
    }
    if (code === "DISK_FAILED" || code === "DISK_FULL") return false;
    throw new Error(`storage rejected its own files: ${message}`);
  }

  /** Fills the disk with the files of a copied data directory. */
  load(cluster: string, directoryId: number, files: readonly DiskFile[]): void {
    this.cluster = cluster;
    // A directory ID of 0 means that the data directory was lost, so the disk keeps its new random
    // ID.
    if (directoryId !== 0) this.directoryId = directoryId;
    for (const { path, bytes, size } of files) this.#disk.place(path, bytes, size);
  }

  /** Returns the files as the process sees them, including unsynced writes. */
  files(): readonly DiskFile[] {
    return this.#disk.files().map(({ path, size }) => {
      const bytes = this.#disk.content(path);
      const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
      return { path, size, bytes: bytes.slice(0, end) };
    });
  }

  /** Simulates a crash, choosing randomly between a power loss and a killed process. */
  crash(): void {
    const { rng, counts } = this.#ports;
    if (this.#disk.pendingCount > 0 && rng.happens(POWER_LOSS_SHARE)) {
      counts.add("unsynced writes lost");
      this.#invariants.losingPower();
      this.#disk.crash(rng);
    } else this.#disk.kill();
  }

  /** Simulates a killed process. The disk keeps all writes. */
  kill(): void {
    this.#disk.kill();
  }

  /** Replaces the injected fault. Existing corruption is not repaired. */
  setFault(fault: VirtualDiskFault): void {
    this.#fault = fault;
    const waiting = fault.hangs === true ? [] : (this.#held ?? []);
    this.#held = fault.hangs === true ? (this.#held ?? []) : null;
    for (const finish of waiting) finish();
    const { full, roomBytes = 0 } = fault;
    const limitBytes = full ? this.#usedBytes() + roomBytes : Infinity;
    this.#disk.capacityBytes = Math.min(limitBytes, this.#capacityBytes);
  }

  setCapacity(bytes: number): void {
    this.#capacityBytes = bytes;
    this.setFault(this.#fault);
  }

  /**
   * Corrupts the WAL by flipping a bit or truncating it. `position` (0 to 1) selects a place within
   * the data that is known to be durable (see bit-rot.ts). Returns false if there is no such data.
   * The process must not be running.
   */
  injectCorruption(position: number, bit: number): boolean {
    // Simulate a power loss first, because the WAL's record of which data is durable may itself be
    // only in the page cache and could be lost later.
    if (this.#disk.pendingCount > 0) this.#disk.crash(this.#ports.rng);
    const isDamaged = corruptDurableData(this.#disk, position, bit);
    this.#hasEmptiedSegment =
      isDamaged &&
      isTruncation(bit) &&
      this.#disk.files().some(({ path, size }) => path.startsWith("log-") && size === 0);
    this.isCorrupted ||= isDamaged;
    return isDamaged;
  }
}
