/** Binary encoding of the cluster configuration, as stored in log entries and snapshot headers. */
import { sortedNodeIds, isValidConfiguration } from "./quorum.ts";
import type { Configuration, DirectoryId, Identities, NodeId } from "./types.ts";

const formatVersion = 1;
const formatVersionWithIdentities = 2;

/**
 * Encodes the data of a log entry of kind `configuration`. The encoding is canonical: equal
 * configurations produce equal bytes. All numbers are LEB128 varints, and all lists are sorted by
 * node id.
 *
 * 1. The format version, in one byte.
 * 2. In version 2 only, the identities: cluster id, count, then pairs of node id and directory id.
 * 3. The lists voters, votersOutgoing and learners: each a count, then the node ids.
 * 4. The addresses: a count, then node id, length and UTF-16 code units (one byte if ASCII).
 */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const cached = encoded.get(configuration);
  if (cached !== undefined) return cached;
  const bytes: number[] = [];
  for (let number of numbersOf(configuration)) {
    for (; number >= 0x80; number = Math.floor(number / 0x80)) bytes.push((number % 0x80) | 0x80);
    bytes.push(number);
  }
  const data = new Uint8Array(bytes);
  encoded.set(configuration, data);
  return data;
}

/**
 * Cache of encoded configurations. A configuration is immutable and is encoded again for every
 * snapshot header.
 */
const encoded = new WeakMap<Configuration, Uint8Array>();

function numbersOf(configuration: Configuration): number[] {
  const { voters, votersOutgoing, learners, addresses, identities } = configuration;
  const numbers = identities === undefined ? [formatVersion] : numbersOfIdentities(identities);
  for (const list of [voters, votersOutgoing, learners]) {
    numbers.push(list.length, ...sortedNodeIds(list));
  }
  const ids = sortedNodeIds(Object.keys(addresses).map(Number));
  numbers.push(ids.length);
  for (const nodeId of ids) {
    const address = addresses[nodeId]!;
    numbers.push(nodeId, address.length);
    for (let i = 0; i < address.length; i++) numbers.push(address.charCodeAt(i));
  }
  return numbers;
}

function numbersOfIdentities({ clusterId, directories }: Identities): number[] {
  const ids = sortedNodeIds(Object.keys(directories).map(Number));
  const pairs = ids.flatMap((nodeId) => [nodeId, directories[nodeId]!]);
  return [formatVersionWithIdentities, clusterId, ids.length, ...pairs];
}

/**
 * Cache of decoded configurations. An entry's bytes are immutable and are decoded on receipt, on
 * append and on apply.
 */
const decoded = new WeakMap<Uint8Array, Configuration | null>();
/**
 * The most recently decoded byte arrays. They are compared by content, because nodes that start in
 * the same process each read their own copy of the same bytes.
 */
const recent: Uint8Array[] = [];
const recentMax = 16;

/**
 * Decodes the output of `encodeConfiguration`. Returns null if `data` is not a valid, canonical
 * encoding.
 */
export function decodeConfiguration(data: Uint8Array): Configuration | null {
  const cached = decoded.get(data);
  if (cached !== undefined) return cached;
  const same = recent.find((other) => equalBytes(data, other));
  const configuration = same === undefined ? decode(data) : (decoded.get(same) ?? null);
  decoded.set(data, configuration);
  if (same === undefined && recent.unshift(data) > recentMax) recent.pop();
  return configuration;
}

function decode(data: Uint8Array): Configuration | null {
  let offset = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; offset < data.length; scale *= 0x80) {
      const byte = data[offset++]!;
      value += (byte & 0x7f) * scale;
      if (value > Number.MAX_SAFE_INTEGER) return 0;
      if (byte < 0x80) break;
    }
    return value;
  };
  const list = (): number[] => {
    const numbers: number[] = [];
    for (let remaining = varint(); remaining > 0 && offset < data.length; remaining--)
      numbers.push(varint());
    return numbers;
  };
  const identitiesFrom = (): Identities => {
    const clusterId = varint();
    const directories: Record<NodeId, DirectoryId> = {};
    for (let remaining = varint(); remaining > 0 && offset < data.length; remaining--) {
      const nodeId = varint();
      directories[nodeId] = varint();
    }
    return { clusterId, directories };
  };
  const identities = varint() === formatVersionWithIdentities ? identitiesFrom() : undefined;
  const [voters, votersOutgoing, learners] = [list(), list(), list()];
  const addresses: Record<NodeId, string> = {};
  for (let remaining = varint(); remaining > 0 && offset < data.length; remaining--) {
    const nodeId = varint();
    let address = "";
    for (const unit of list()) address += String.fromCharCode(unit);
    addresses[nodeId] = address;
  }
  const members = { voters, votersOutgoing, learners, addresses };
  const configuration = identities === undefined ? members : { ...members, identities };
  if (!isValidConfiguration(configuration)) return null;
  // Validate by re-encoding: malformed input never encodes back to the same bytes.
  const reencoded = encodeConfiguration(configuration);
  return equalBytes(reencoded, data) ? configuration : null;
}

function equalBytes(left: Uint8Array, right: Uint8Array): boolean {
  if (left.length !== right.length) return false;
  for (let i = 0; i < left.length; i++) if (left[i] !== right[i]) return false;
  return true;
}
