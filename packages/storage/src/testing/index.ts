/**
 * An in-memory disk that simulates lost writes, torn writes and I/O errors. Not for production use.
 */
export { MemoryDisk } from "./memory-disk.ts";
export type { MemoryDiskOptions } from "./memory-disk.ts";
export type { MemoryDiskOperation } from "./memory-file.ts";
export type { Rng } from "./memory-inode.ts";
