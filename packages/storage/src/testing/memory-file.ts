/** An open file on a MemoryDisk. */
import type { DiskCallback, DiskError, DiskFile } from "../disk.ts";
import type { Inode, PendingChange, PendingWrite } from "./memory-inode.ts";

/** Describes a disk operation to the `schedule` and `fault` callbacks. */
export interface MemoryDiskOperation {
  readonly kind:
    | "open"
    | "write"
    | "sync"
    | "truncate"
    | "read"
    | "close"
    | "allocate"
    | "rename"
    | "remove"
    | "list"
    | "sync-directory";
  /** The file's path, or "" for an operation on the directory. */
  readonly path: string;
  /** The number of bytes written, read or allocated, or 0 for other operations. */
  readonly bytes: number;
}

/** The services that a MemoryFile needs from its disk. */
export interface MemoryFileHost {
  fault(operation: MemoryDiskOperation): DiskError | null;
  later(operation: MemoryDiskOperation, complete: () => void): void;
  hasSpace(bytes: number): boolean;
}

export class MemoryFile implements DiskFile {
  readonly #path: string;
  readonly #inode: Inode;
  readonly #host: MemoryFileHost;

  constructor(path: string, inode: Inode, host: MemoryFileHost) {
    this.#path = path;
    this.#inode = inode;
    this.#host = host;
  }

  /** Writes the buffers and syncs only those bytes, as a single scheduled operation. */
  writeThrough(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void {
    const written = this.#write(buffers, position, done);
    if (written !== null) this.#flush([written], done);
  }

  write(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void {
    const written = this.#write(buffers, position, done);
    if (written === null) return;
    const operation = { kind: "write", path: this.#path, bytes: written.length } as const;
    this.#host.later(operation, () => done(null));
  }

  /** Applies a write to the visible content. On failure, returns null and schedules `failed`. */
  #write(
    buffers: readonly Uint8Array[],
    position: number,
    failed: (error: DiskError) => void,
  ): PendingWrite | null {
    let length = 0;
    for (const buffer of buffers) length += buffer.length;
    const operation = { kind: "write", path: this.#path, bytes: length } as const;
    const error = this.#host.fault(operation) ?? this.#checkSpace(position + length);
    if (error === null) return this.#inode.write(buffers, position);
    this.#host.later(operation, () => failed(error));
    return null;
  }

  sync(done: DiskCallback): void {
    this.#flush([...this.#inode.pending], done);
  }

  #flush(covered: readonly PendingChange[], done: DiskCallback): void {
    const operation = { kind: "sync", path: this.#path, bytes: 0 } as const;
    const error = this.#host.fault(operation);
    const inode = this.#inode;
    this.#host.later(operation, () => {
      if (error === null) inode.flush(covered);
      else inode.drop(covered);
      done(error);
    });
  }

  truncate(size: number, done: DiskCallback): void {
    const operation = { kind: "truncate", path: this.#path, bytes: 0 } as const;
    const error = this.#host.fault(operation);
    if (error === null) this.#inode.resize(size);
    this.#host.later(operation, () => done(error));
  }

  allocate(size: number, done: DiskCallback): void {
    const bytes = Math.max(0, size - this.#inode.size);
    const operation = { kind: "allocate", path: this.#path, bytes } as const;
    const error = this.#host.fault(operation) ?? this.#checkSpace(size);
    if (error === null && bytes > 0) this.#inode.resize(size);
    this.#host.later(operation, () => done(error));
  }

  read(position: number, length: number, done: DiskCallback<[data: Uint8Array]>): void {
    const operation = { kind: "read", path: this.#path, bytes: length } as const;
    const error = this.#host.fault(operation);
    const data = this.#inode.read(position, error === null ? position + length : position);
    this.#host.later(operation, () => done(error, data));
  }

  close(done: DiskCallback): void {
    this.#host.later({ kind: "close", path: this.#path, bytes: 0 }, () => done(null));
  }

  #checkSpace(end: number): DiskError | null {
    const more = end - this.#inode.size;
    return more > 0 && !this.#host.hasSpace(more) ? failure("ENOSPC", this.#path) : null;
  }
}

export function failure(code: string, path: string): DiskError {
  return { code, message: `${code}: ${path}` };
}
