/**
 * Models which part of a real directory tree is durable, as Jepsen's LazyFS does. A file's content
 * is durable after its fsync, and its name after the fsync of its directory.
 */
import * as fs from "node:fs";
import { join, relative } from "node:path";

/** The content of each file by its relative path. A directory has null, and precedes its files. */
export type Image = ReadonlyMap<string, Buffer | null>;

/**
 * Unsynced content never survives a power loss. Unsynced metadata, which is names and sizes, may
 * have reached the disk.
 */
export type Metadata = "lost" | "kept";

export interface Inode {
  /** The path under which the inode was first seen. */
  readonly path: string;
  readonly isDirectory: boolean;
  /** Stays open, so that the file remains readable and its inode number is not reused. */
  readonly descriptor: number;
  syncedContent: Buffer;
  syncedEntries: ReadonlyMap<string, Inode>;
}

export class SyncedTree {
  readonly #root: string;
  readonly #inodes = new Map<bigint, Inode>();

  /** The tree's present state counts as durable. */
  constructor(root: string) {
    this.#root = root;
    this.#scan(root);
    for (const inode of this.#inodes.values()) this.beginSync(inode)();
  }

  /** Returns the inode of an open file, or undefined if that file is outside the tree. */
  find(descriptor: number): Inode | undefined {
    const stats = fs.fstatSync(descriptor, { bigint: true });
    if (stats.dev !== fs.statSync(this.#root, { bigint: true }).dev) return undefined;
    if (!this.#inodes.has(stats.ino)) this.#scan(this.#root);
    return this.#inodes.get(stats.ino);
  }

  /** An fsync covers only what preceded its start. Call the result when it completes. */
  beginSync(inode: Inode): () => void {
    if (inode.isDirectory) {
      const entries = this.#list(join(this.#root, inode.path));
      return () => (inode.syncedEntries = entries);
    }
    const content = readRange(inode, 0, fs.fstatSync(inode.descriptor).size);
    return () => (inode.syncedContent = content);
  }

  /** A write with O_DSYNC makes only its own bytes durable. */
  syncRange(inode: Inode, position: number, length: number): void {
    const size = Math.max(inode.syncedContent.length, position + length);
    inode.syncedContent = Buffer.concat([inode.syncedContent], size);
    readRange(inode, position, length).copy(inode.syncedContent, position);
  }

  /** Returns what a power loss would leave now. */
  afterPowerLoss(metadata: Metadata): Image {
    const image = new Map<string, Buffer | null>();
    const add = (path: string, { syncedEntries }: Inode): void => {
      const entries = metadata === "kept" ? this.#list(join(this.#root, path)) : syncedEntries;
      for (const [name, inode] of entries) {
        image.set(join(path, name), inode.isDirectory ? null : survivingContent(inode, metadata));
        if (inode.isDirectory) add(join(path, name), inode);
      }
    };
    add("", this.#inodeAt(this.#root)!);
    return image;
  }

  close(): void {
    for (const { descriptor } of this.#inodes.values()) fs.closeSync(descriptor);
    this.#inodes.clear();
  }

  #scan(directory: string): void {
    this.#inodeAt(directory);
    for (const [name, inode] of this.#list(directory))
      if (inode.isDirectory) this.#scan(join(directory, name));
  }

  #list(directory: string): Map<string, Inode> {
    const entries = new Map<string, Inode>();
    for (const name of fs.readdirSync(directory)) {
      const inode = this.#inodeAt(join(directory, name));
      if (inode !== undefined) entries.set(name, inode);
    }
    return entries;
  }

  /** Returns undefined if a call on the thread pool has just renamed or deleted the file. */
  #inodeAt(path: string): Inode | undefined {
    try {
      const known = this.#inodes.get(fs.statSync(path, { bigint: true }).ino);
      if (known !== undefined) return known;
      const descriptor = fs.openSync(path, "r");
      const stats = fs.fstatSync(descriptor, { bigint: true });
      const inode: Inode = {
        path: relative(this.#root, path) || ".",
        isDirectory: stats.isDirectory(),
        descriptor,
        syncedContent: Buffer.alloc(0),
        syncedEntries: new Map(),
      };
      this.#inodes.set(stats.ino, inode);
      return inode;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  }
}

function survivingContent({ descriptor, syncedContent }: Inode, metadata: Metadata): Buffer {
  const size = metadata === "kept" ? fs.fstatSync(descriptor).size : syncedContent.length;
  return size === syncedContent.length ? syncedContent : Buffer.concat([syncedContent], size);
}

function readRange({ descriptor }: Inode, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  return bytes.subarray(0, fs.readSync(descriptor, bytes, 0, length, position));
}

/** Creates the files of an image in a directory. */
export function writeImage(image: Image, directory: string): void {
  for (const [path, content] of image) {
    if (content === null) fs.mkdirSync(join(directory, path));
    else fs.writeFileSync(join(directory, path), content);
  }
}
