/**
 * The snapshot file format.
 *
 *     header   magic u32 · format version u32 · length of the rest u32 · CRC-32C of the rest u32 ·
 *              node id u64 · index u64 · term u64 · configuration index u64 · configuration ·
 *              cluster text · identities, if the configuration has them
 *     blocks   CRC-32C u32 (seeded with the block's number) · length u32 · data
 *              every block but the last has BLOCK_DATA_BYTES of data
 *     footer   magic u32 · CRC-32C of the next 16 bytes u32 · number of blocks u64 · size u64
 *
 * Fixed-size blocks allow seeking to any offset, and allow a chunk to be verified before it is
 * served without reading the whole file.
 *
 * The header's checksum does not cover the format version. A later format must compute the checksum
 * differently, because a header with a valid checksum and another version counts as corrupt.
 */
import { ByteReader, ByteWriter, crc32c, getU32, getU64, putU32, putU64 } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import type { Configuration, Identities, NodeId, SnapshotMetadata } from "@raftarium/node";

import { FORMAT_VERSION } from "../wal/records.ts";

/** The ASCII bytes "RfSn" (header) and "RfSe" (footer) as little-endian integers. */
const HEADER_MAGIC = 0x6e53_6652;
const FOOTER_MAGIC = 0x6553_6652;

export const HEADER_PREFIX_BYTES = 16;
/** The production value is part of the format. Only simulated disks have smaller blocks. */
export const BLOCK_DATA_BYTES = knob("snapshot.blockDataBytes", 64 * 1024, [32, 100, 1024]);
export const BLOCK_PREFIX_BYTES = 8;
export const FOOTER_BYTES = 24;
/** No real configuration needs a header this large, so a longer one counts as corrupt. */
export const HEADER_BYTES_MAX = 1024 * 1024;

export interface StorageOwner {
  readonly cluster: string;
  readonly nodeId: NodeId;
}

export interface SnapshotHeader extends StorageOwner {
  readonly metadata: SnapshotMetadata;
}

export function encodeSnapshotHeader(header: SnapshotHeader): Uint8Array {
  const { metadata } = header;
  const body = new ByteWriter()
    .u64(header.nodeId)
    .u64(metadata.index)
    .u64(metadata.term)
    .u64(metadata.configurationIndex);
  putConfiguration(body, metadata.configuration);
  body.text(header.cluster);
  // The members' identities come last, so that older versions that do not know this field can still
  // read the header.
  const { identities } = metadata.configuration;
  if (identities !== undefined) putIdentities(body, identities);
  const encoded = body.take();
  const bytes = new Uint8Array(HEADER_PREFIX_BYTES + encoded.length);
  putU32(bytes, 0, HEADER_MAGIC);
  putU32(bytes, 4, FORMAT_VERSION);
  putU32(bytes, 8, encoded.length);
  putU32(bytes, 12, crc32c(encoded));
  bytes.set(encoded, HEADER_PREFIX_BYTES);
  return bytes;
}

/**
 * Returns the format version and the total header length, or null if the bytes do not start a
 * snapshot.
 */
export function decodeHeaderPrefix(
  bytes: Uint8Array,
): { formatVersion: number; headerBytes: number } | null {
  if (bytes.length < HEADER_PREFIX_BYTES || getU32(bytes, 0) !== HEADER_MAGIC) return null;
  return { formatVersion: getU32(bytes, 4), headerBytes: HEADER_PREFIX_BYTES + getU32(bytes, 8) };
}

/** Decodes the whole header. Returns null if its checksum is wrong or it is malformed. */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader | null {
  if (getU32(bytes, 12) !== crc32c(bytes, HEADER_PREFIX_BYTES)) return null;
  const reader = new ByteReader(bytes, HEADER_PREFIX_BYTES);
  const nodeId = reader.u64();
  const index = reader.u64();
  const term = reader.u64();
  const configurationIndex = reader.u64();
  const members = getConfiguration(reader);
  const cluster = reader.text();
  const configuration =
    reader.remaining === 0 ? members : { ...members, identities: getIdentities(reader) };
  if (reader.failed) return null;
  return { cluster, nodeId, metadata: { index, term, configuration, configurationIndex } };
}

function putConfiguration(writer: ByteWriter, configuration: Configuration): void {
  for (const ids of [configuration.voters, configuration.votersOutgoing, configuration.learners]) {
    writer.u32(ids.length);
    for (const id of ids) writer.u64(id);
  }
  const addresses = Object.entries(configuration.addresses);
  writer.u32(addresses.length);
  for (const [id, address] of addresses) writer.u64(Number(id)).text(address);
}

function getConfiguration(reader: ByteReader): Configuration {
  const ids = (): NodeId[] => reader.list(reader.u32(), () => reader.u64());
  const [voters, votersOutgoing, learners] = [ids(), ids(), ids()];
  const addresses = getById(reader, () => reader.text());
  return { voters, votersOutgoing, learners, addresses };
}

function putIdentities(writer: ByteWriter, { clusterId, directories }: Identities): void {
  const entries = Object.entries(directories);
  writer.u64(clusterId).u32(entries.length);
  for (const [id, directoryId] of entries) writer.u64(Number(id)).u64(directoryId);
}

function getIdentities(reader: ByteReader): Identities {
  return { clusterId: reader.u64(), directories: getById(reader, () => reader.u64()) };
}

function getById<Value>(reader: ByteReader, read: () => Value): Record<NodeId, Value> {
  return Object.fromEntries(reader.list(reader.u32(), () => [reader.u64(), read()]));
}

/** Returns the file offset of block `number`. */
export function blockOffset(headerBytes: number, number: number): number {
  return headerBytes + number * (BLOCK_PREFIX_BYTES + BLOCK_DATA_BYTES.value);
}

export function blockPrefix(number: number, data: Uint8Array): Uint8Array {
  const prefix = new Uint8Array(BLOCK_PREFIX_BYTES);
  putU32(prefix, 0, crc32c(data, 0, data.length, number >>> 0));
  putU32(prefix, 4, data.length);
  return prefix;
}

/**
 * Returns true if the block at offset `at` is complete and its checksum matches the given number
 * and length.
 */
export function isBlockValid(
  bytes: Uint8Array,
  at: number,
  number: number,
  length: number,
): boolean {
  const start = at + BLOCK_PREFIX_BYTES;
  return (
    start + length <= bytes.length &&
    getU32(bytes, at + 4) === length &&
    getU32(bytes, at) === crc32c(bytes, start, start + length, number >>> 0)
  );
}

export function encodeFooter(blockCount: number, size: number): Uint8Array {
  const bytes = new Uint8Array(FOOTER_BYTES);
  putU64(bytes, 8, blockCount);
  putU64(bytes, 16, size);
  putU32(bytes, 0, FOOTER_MAGIC);
  putU32(bytes, 4, crc32c(bytes, 8));
  return bytes;
}

/** Returns the data size, or null if the footer is corrupt. */
export function decodeFooter(bytes: Uint8Array): number | null {
  if (bytes.length !== FOOTER_BYTES || getU32(bytes, 0) !== FOOTER_MAGIC) return null;
  if (getU32(bytes, 4) !== crc32c(bytes, 8)) return null;
  return getU64(bytes, 16);
}

/** Returns the data length of block `number` in a snapshot of `size` bytes. */
export function blockLength(size: number, number: number): number {
  return Math.min(BLOCK_DATA_BYTES.value, size - number * BLOCK_DATA_BYTES.value);
}
