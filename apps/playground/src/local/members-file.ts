/**
 * Reads and writes members.json, which preserves the playground's processes and pending membership
 * changes across restarts. The committed configuration decides which nodes are members.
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
  /** Set from the request to remove the node until its process has stopped. */
  readonly leaving?: PendingRemoval | undefined;
}

export interface PendingRemoval {
  /** A node that is wiped or has lost its data gets a successor. */
  readonly reason: "remove" | "wipe" | "lost";
  /** True if the successor is not promoted. */
  readonly staysLearner: boolean;
}

/** A node that is to be added. It has no id until the change commits. */
export interface PendingAddition {
  readonly address: string;
  readonly staysLearner: boolean;
}

export interface StoredMembership {
  readonly nodes: readonly StoredMember[];
  /** The voters that bootstrapped the cluster. */
  readonly founders: readonly NodeAddress[];
  readonly additions?: readonly PendingAddition[];
}

export const MEMBERS_FILE = "members.json";

/**
 * Returns the stored members, or null if the file does not exist. Throws if the file is malformed.
 */
export function readMembers(directory: string): StoredMembership | null {
  const file = join(directory, MEMBERS_FILE);
  if (!existsSync(file)) return null;
  const members = parse(readSmallText(file));
  if (members !== null) return members;
  throw new Error(
    `cannot use ${directory}: expected ${MEMBERS_FILE} as the playground wrote it, but it is malformed; ` +
      "choose another --data-dir",
  );
}

/** Writes the members file atomically. */
export function writeMembers(directory: string, members: StoredMembership): void {
  const file = join(directory, MEMBERS_FILE);
  writeFileSync(`${file}.new`, `${JSON.stringify(members, null, 2)}\n`);
  renameSync(`${file}.new`, file);
}

function parse(text: string): StoredMembership | null {
  try {
    const { nodes, founders = nodes, additions = [] } = JSON.parse(text) as Record<string, unknown>;
    const isValid = isAddresses(nodes) && isAddresses(founders) && isAdditions(additions);
    return isValid ? { nodes, founders, additions } : null;
  } catch {
    return null;
  }
}

const hasAddress = ({ address }: { address?: unknown }): boolean =>
  /^127\.0\.0\.1:\d+$/.test(String(address));

function isAdditions(value: unknown): value is readonly PendingAddition[] {
  return Array.isArray(value) && value.every(hasAddress);
}

function isAddresses(value: unknown): value is readonly NodeAddress[] {
  if (!Array.isArray(value)) return false;
  return value.every((node: NodeAddress) => typeof node.id === "number" && hasAddress(node));
}
