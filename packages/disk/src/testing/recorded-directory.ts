/** Records the file operations in a real directory, and injects errors and short transfers. */
import { constants } from "node:fs";
import { relative, resolve } from "node:path";

import { interceptFileSystem, withoutInterception } from "./intercept.ts";
import type { Call, Interception } from "./intercept.ts";
import { SyncedTree, type Image, type Inode, type Metadata } from "./synced-tree.ts";

export interface FileCall {
  /** The name of a function of node:fs, without the suffix "Sync". */
  readonly name: string;
  /** The path relative to the recorded directory, which itself is ".". */
  readonly path: string;
}

export interface Faults {
  /** Is called before each call. Returns the code of the error with which that call fails, if any. */
  readonly onCall?: (call: FileCall) => string | undefined;
  /** Returns how many of the requested bytes one read or write transfers. */
  readonly transferredBytes?: (requested: number) => number;
  /** A slow fsync exposes an acknowledgment that does not wait for it. */
  readonly syncDelayMs?: number;
}

export class RecordedDirectory {
  faults: Faults = {};
  readonly #root: string;
  readonly #tree: SyncedTree;
  readonly #writeThroughDescriptors = new Set<unknown>();
  readonly #stopIntercepting: () => void;

  /** The directory's present content counts as durable. */
  constructor(root: string) {
    this.#root = root;
    this.#tree = new SyncedTree(root);
    this.#stopIntercepting = interceptFileSystem((call) => this.#intercept(call));
  }

  afterPowerLoss(metadata: Metadata = "lost"): Image {
    return withoutInterception(() => this.#tree.afterPowerLoss(metadata));
  }

  [Symbol.dispose](): void {
    this.#stopIntercepting();
    this.#tree.close();
  }

  #intercept(call: Call): Interception | null {
    const { name, target } = call;
    const inode = typeof target === "number" && target >= 0 ? this.#tree.find(target) : undefined;
    const path =
      typeof target === "string" ? relative(this.#root, resolve(target)) || "." : inode?.path;
    if (name === "close") this.#writeThroughDescriptors.delete(target);
    if (path === undefined || path.startsWith("..")) return null;
    // Node.js completes an empty read without a system call.
    if (name === "read" && call.args[2] === 0) return {};
    const code = this.faults.onCall?.({ name, path });
    if (code !== undefined) return { error: createSystemError(code, call) };
    if (name === "open") return this.#interceptOpen(call);
    if (name === "fsync" || name === "fdatasync") {
      const delayMs = this.faults.syncDelayMs ?? 0;
      return { isSkipped: true, delayMs, onSuccess: this.#tree.beginSync(inode!) };
    }
    return /^(?:read|write)v?$/.test(name) ? this.#interceptTransfer(call, inode!) : {};
  }

  #interceptOpen(call: Call): Interception {
    const [flags] = call.args;
    if (typeof flags !== "number" || (flags & constants.O_DSYNC) === 0) return {};
    // The model decides what is durable, so the test need not wait for the real disk.
    call.args = call.args.with(0, flags & ~constants.O_SYNC);
    // On macOS, the flag does not flush the drive's cache.
    if (process.platform === "darwin") return {};
    return { onSuccess: (descriptor) => this.#writeThroughDescriptors.add(descriptor) };
  }

  #interceptTransfer(call: Call, inode: Inode): Interception {
    const { transferredBytes, syncDelayMs = 0 } = this.faults;
    if (transferredBytes !== undefined) call.args = shorten(call.args, transferredBytes);
    if (!this.#writeThroughDescriptors.has(call.target)) return {};
    const position = call.args[call.name === "write" ? 3 : 1] as number;
    const onSuccess = (count: unknown): void =>
      this.#tree.syncRange(inode, position, count as number);
    return { delayMs: syncDelayMs, onSuccess };
  }
}

/** Returns the arguments of a read or a write that transfers fewer bytes. */
function shorten(args: unknown[], transferredBytes: (requested: number) => number): unknown[] {
  const [data, , length] = args;
  if (typeof length === "number") return args.with(2, length && transferredBytes(length));
  const buffers = [data].flat() as (Uint8Array | string)[];
  let rest = transferredBytes(buffers.reduce((sum, buffer) => sum + buffer.length, 0));
  const shortened = buffers.map((buffer) => {
    const part = typeof buffer === "string" ? buffer.slice(0, rest) : buffer.subarray(0, rest);
    rest -= part.length;
    return part;
  });
  return args.with(0, Array.isArray(data) ? shortened : shortened[0]);
}

/** Like the errors of Node.js, the result has a path only if the call had one. */
function createSystemError(code: string, { name, target }: Call): Error {
  const fields = { code, syscall: name, ...(typeof target === "string" && { path: target }) };
  return Object.assign(new Error(`${code}: injected error, ${name}`), fields);
}
