/**
 * Reads and writes members.json, which preserves the nodes' ids and addresses across restarts of
 * the playground.
 */
import { existsSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readSmallText } from "@raftarium/system/bounded-files";

export interface NodeAddress {
  readonly id: number;
  readonly address: string;
}

export interface StoredMember extends NodeAddress {
  /** Set for a node that was added as a learner and has not been promoted yet. */
  readonly joining?: true;
}

export interface StoredMembership {
  readonly nodes: readonly StoredMember[];
  /** The voters that bootstrapped the cluster. */
  readonly founders: readonly NodeAddress[];
}

const FILE = "members.json";

/**
 * Returns the stored members, or null if the file does not exist. Throws if the file is malformed.
 */
export function readMembers(directory: string): StoredMembership | null {
  const file = join(directory, FILE);
  if (!existsSync(file)) return null;
  const members = parse(readSmallText(file));
  if (members !== null) return members;
  throw new Error(
    `cannot use ${directory}: expected ${FILE} as the playground wrote it, but it is malformed; ` +
      "choose another --data-dir",
  );
}

/** Writes the members file atomically. */
export function writeMembers(directory: string, members: StoredMembership): void {
  const file = join(directory, FILE);
  writeFileSync(`${file}.new`, `${JSON.stringify(members, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}

function parse(text: string): StoredMembership | null {
  try {
    const { nodes, founders = nodes } = JSON.parse(text) as Record<string, unknown>;
    return isAddresses(nodes) && isAddresses(founders) ? { nodes, founders } : null;
  } catch {
    return null;
  }
}

function isAddresses(value: unknown): value is readonly NodeAddress[] {
  if (!Array.isArray(value)) return false;
  return value.every(
    (node: { id?: unknown; address?: unknown }) =>
      typeof node.id === "number" && /^127\.0\.0\.1:\d+$/.test(String(node.address)),
  );
}
