/** An in-memory implementation of the Disk port with crash and fault injection. */
import type { Disk, DiskCallback, DiskEntry, DiskError, DiskFile } from "../disk.ts";
import { MemoryFile, failure, type MemoryDiskOperation } from "./memory-file.ts";
import { Inode, type Rng } from "./memory-inode.ts";

export interface MemoryDiskOptions {
  /**
   * Schedules `complete`, which lets the caller control disk latency. Must not call it
   * synchronously.
   */
  readonly schedule: (operation: MemoryDiskOperation, complete: () => void) => void;
  /**
   * Returns an errno code (such as EIO or ENOSPC) to fail the operation, or null to let it succeed.
   */
  readonly fault?: (operation: MemoryDiskOperation) => string | null;
  /**
   * The limit on the total size of all files, beyond which writes fail with ENOSPC. Defaults to no
   * limit.
   */
  readonly capacityBytes?: number;
  readonly nowUs?: () => number;
}

type PendingName =
  | { readonly kind: "create"; readonly path: string; readonly inode: Inode }
  | { readonly kind: "rename"; readonly from: string; readonly to: string; readonly inode: Inode }
  | { readonly kind: "remove"; readonly path: string };

/**
 * An in-memory Disk that tracks which data is durable. Changes are visible immediately, as in a
 * page cache, and an fsync makes the changes that preceded it durable. `crash` simulates a power
 * loss, in which each unsynced sector and directory entry is randomly kept or lost.
 */
export class MemoryDisk implements Disk {
  readonly #options: MemoryDiskOptions;
  #names = new Map<string, Inode>();
  #durableNames = new Map<string, Inode>();
  #pendingNames: PendingName[] = [];
  /** Incremented by `kill` and `crash`, so that operations started earlier never complete. */
  #incarnation = 0;
  capacityBytes: number;

  constructor(options: MemoryDiskOptions) {
    this.#options = options;
    this.capacityBytes = options.capacityBytes ?? Number.MAX_SAFE_INTEGER;
  }

  // --- Disk port --------------------------------------------------------------------------

  open(
    path: string,
    mode: "create" | "existing",
    done: DiskCallback<[file: DiskFile | null]>,
  ): void {
    const operation = { kind: "open", path, bytes: 0 } as const;
    let error = this.#fault(operation);
    let inode = this.#names.get(path);
    if (error === null && mode === "create") {
      if (inode !== undefined) error = failure("EEXIST", path);
      else inode = this.#create(path);
    } else if (error === null && inode === undefined) {
      error = failure("ENOENT", path);
    }
    const file = error === null ? this.#handle(path, inode!) : null;
    this.#later(operation, () => done(error, file));
  }

  allocate(file: DiskFile, size: number, done: DiskCallback): void {
    (file as MemoryFile).allocate(size, done);
  }

  rename(from: string, to: string, done: DiskCallback): void {
    const operation = { kind: "rename", path: from, bytes: 0 } as const;
    const inode = this.#names.get(from);
    const error = this.#fault(operation) ?? (inode === undefined ? failure("ENOENT", from) : null);
    if (error === null) this.#changeNames({ kind: "rename", from, to, inode: inode! });
    this.#later(operation, () => done(error));
  }

  remove(path: string, done: DiskCallback): void {
    const operation = { kind: "remove", path, bytes: 0 } as const;
    const error =
      this.#fault(operation) ?? (this.#names.has(path) ? null : failure("ENOENT", path));
    if (error === null) this.#changeNames({ kind: "remove", path });
    this.#later(operation, () => done(error));
  }

  list(done: DiskCallback<[files: readonly DiskEntry[]]>): void {
    const operation = { kind: "list", path: "", bytes: 0 } as const;
    const error = this.#fault(operation);
    const files = error === null ? this.files() : [];
    this.#later(operation, () => done(error, files));
  }

  syncDirectory(done: DiskCallback): void {
    const operation = { kind: "sync-directory", path: "", bytes: 0 } as const;
    const error = this.#fault(operation);
    const changes = [...this.#pendingNames];
    this.#later(operation, () => {
      if (error === null) {
        for (const change of changes) {
          const at = this.#pendingNames.indexOf(change);
          if (at < 0) continue;
          this.#pendingNames.splice(at, 1);
          applyName(this.#durableNames, change);
        }
      }
      done(error);
    });
  }

  freeBytes(done: DiskCallback<[bytes: number]>): void {
    done(null, Math.max(0, this.capacityBytes - this.#usedBytes()));
  }

  nowUs(): number {
    return this.#options.nowUs?.() ?? 0;
  }

  // --- Inspection and fault injection -----------------------------------------------------

  /** Returns the names and sizes of the files visible to the process, sorted by name. */
  files(): { path: string; size: number }[] {
    return [...this.#names]
      .map(([path, inode]) => ({ path, size: inode.size }))
      .toSorted((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** Returns a copy of the file's content as the process sees it. */
  content(path: string): Uint8Array {
    return this.#inode(path).read();
  }

  /**
   * Returns the file content that is certain to survive a power loss now, or null if the file's
   * name is not durable.
   */
  durableContent(path: string): Uint8Array | null {
    const inode = this.#durableNames.get(path);
    return inode === undefined || this.#names.get(path) !== inode ? null : inode.readDurable();
  }

  /**
   * Returns `content` and `durableContent`, usually without copying. The caller must not retain the
   * arrays. `bytesMax` avoids allocating the zeros of a preallocated file.
   */
  look(
    path: string,
    bytesMax = Infinity,
  ): { readonly seen: Uint8Array; readonly durable: Uint8Array | null } {
    const inode = this.#inode(path);
    const { seen, durable } = inode.views(bytesMax);
    return { seen, durable: this.#durableNames.get(path) === inode ? durable : null };
  }

  /** Returns true if a power loss now would change neither the file's content nor its name. */
  isDurable(path: string): boolean {
    const inode = this.#inode(path);
    return this.#durableNames.get(path) === inode && inode.unsyncedCount === 0;
  }

  /** Simulates killing the process: written data is kept, and pending callbacks never run. */
  kill(): void {
    this.#incarnation += 1;
  }

  /**
   * Simulates a power loss: pending callbacks never run, and `rng` decides whether each unsynced
   * sector, size change and directory entry is kept.
   */
  crash(rng: Rng): void {
    this.#incarnation += 1;
    const names = new Map(this.#durableNames);
    for (const change of this.#pendingNames) {
      if (rng.integer(0, 1) === 1) applyName(names, change);
    }
    const inodes = new Set([...names.values(), ...this.#names.values()]);
    for (const inode of inodes) inode.crash(rng);
    this.#names = names;
    this.#durableNames = new Map(names);
    this.#pendingNames = [];
  }

  /** Simulates bit rot by flipping one bit, both on disk and in the page cache. */
  flipBit(path: string, byte: number, bit: number): void {
    this.#inode(path).flipBit(byte, 1 << bit);
  }

  /**
   * Durably creates or replaces a file, as if restored from a backup. The content is padded with
   * zeros to `size`.
   */
  place(path: string, bytes: Uint8Array, size: number = bytes.length): void {
    const inode = new Inode(bytes.slice(), size);
    this.#names.set(path, inode);
    this.#durableNames.set(path, inode);
  }

  /** Durably deletes a file, as an operator might by accident. */
  unplace(path: string): void {
    this.#names.delete(path);
    this.#durableNames.delete(path);
  }

  /** The number of unsynced changes to file contents and names, which a crash could lose. */
  get pendingCount(): number {
    let count = this.#pendingNames.length;
    for (const inode of new Set(this.#names.values())) count += inode.unsyncedCount;
    return count;
  }

  /** Returns a copy of the disk, including its unsynced changes, that uses the given options. */
  clone(options: MemoryDiskOptions): MemoryDisk {
    const copies = new Map<Inode, Inode>();
    const copy = (inode: Inode): Inode => {
      const known = copies.get(inode);
      if (known !== undefined) return known;
      const cloned = inode.clone();
      copies.set(inode, cloned);
      return cloned;
    };
    const disk = new MemoryDisk(options);
    for (const [path, inode] of this.#names) disk.#names.set(path, copy(inode));
    for (const [path, inode] of this.#durableNames) disk.#durableNames.set(path, copy(inode));
    disk.#pendingNames = this.#pendingNames.map((change) =>
      change.kind === "remove" ? change : { ...change, inode: copy(change.inode) },
    );
    return disk;
  }

  // --- Internals --------------------------------------------------------------------------

  #inode(path: string): Inode {
    const inode = this.#names.get(path);
    if (inode === undefined) throw new Error(`expected a file ${path} on the disk, found none`);
    return inode;
  }

  #create(path: string): Inode {
    const inode = new Inode();
    this.#changeNames({ kind: "create", path, inode });
    return inode;
  }

  #changeNames(change: PendingName): void {
    applyName(this.#names, change);
    this.#pendingNames.push(change);
  }

  #handle(path: string, inode: Inode): MemoryFile {
    return new MemoryFile(path, inode, {
      fault: (operation) => this.#fault(operation),
      later: (operation, complete) => this.#later(operation, complete),
      hasSpace: (bytes) => this.#usedBytes() + bytes <= this.capacityBytes,
    });
  }

  #usedBytes(): number {
    let bytes = 0;
    for (const inode of this.#names.values()) bytes += inode.size;
    return bytes;
  }

  #fault(operation: MemoryDiskOperation): DiskError | null {
    const code = this.#options.fault?.(operation) ?? null;
    return code === null ? null : failure(code, operation.path);
  }

  #later(operation: MemoryDiskOperation, complete: () => void): void {
    const incarnation = this.#incarnation;
    this.#options.schedule(operation, () => {
      if (incarnation === this.#incarnation) complete();
    });
  }
}

function applyName(names: Map<string, Inode>, change: PendingName): void {
  if (change.kind === "create") {
    names.set(change.path, change.inode);
  } else if (change.kind === "remove") {
    names.delete(change.path);
  } else {
    if (names.get(change.from) === change.inode) names.delete(change.from);
    names.set(change.to, change.inode);
  }
}
