/**
 * Determines this node's address, and keeps the `addresses` file, which shows which entries of
 * `peers` have changed since the last start.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { declareMoves, endpointsOf, withPendingMoves } from "@raftarium/node";
import type { AddressRecord, DeclaredMoves, RaftStatus, Storage } from "@raftarium/node";
import { z } from "zod";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";
import { writeDurably } from "../base/durable-file.ts";

/**
 * The content of the `addresses` file. `settled` lists the entries of `file` that declare no move.
 * Version 0.2.0 wrote no `moves`, and listed the entries that its log lacked in `hinted`.
 */
const STORED_RECORD = z.object({
  file: z.record(z.string(), z.string()),
  settled: z.array(z.number()),
  hinted: z.array(z.number()).default([]),
  moves: z.record(z.string(), z.object({ from: z.string(), to: z.string() })).default({}),
});

const ANY_HOST: ReadonlySet<string> = new Set(["0.0.0.0", "::"]);

/**
 * Returns the address at which peers reach this node: the node's entry in `peers` if that entry has
 * the port of `listen`, and otherwise `listen` itself. `:7101` means port 7101 of this host under
 * any name.
 */
export function ownAddress({ id, listen, peers }: Pick<NodeConfig, "id" | "listen" | "peers">) {
  const own = peers.find((peer) => peer.id === id)?.address;
  const { host, port } = splitAddress(listen);
  if (
    own !== undefined &&
    endpointsOf(own).some((endpoint) => splitAddress(endpoint).port === port)
  ) {
    return own;
  }
  return ANY_HOST.has(host) ? `:${port}` : listen;
}

/** Returns the moves that changes to `peers` have declared, and records them for the next start. */
export function loadDeclaredMoves(
  config: AddressConfig,
  recovered: Storage["recovered"],
  isFirstStart: boolean,
): DeclaredMoves {
  const file = Object.fromEntries(config.peers.map(({ id, address }) => [id, address]));
  const before = readRecord(config);
  const record = isFirstStart ? { file, moves: {} } : declareMoves(file, before, recovered);
  return updateRecord(config, before, record).moves;
}

/** Returns a function to call with the node's status, which records the moves that have ended. */
export function createMoveTracker(
  config: AddressConfig,
): (status: Pick<RaftStatus, "namedAddresses">) => void {
  let record = readRecord(config);
  return (status) => {
    if (record === null) return;
    try {
      record = updateRecord(config, record, withPendingMoves(record, status));
    } catch (error) {
      // A full disk must not stop the node. The next call writes the record again.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  };
}

type AddressConfig = Pick<NodeConfig, "dataDir" | "peers">;

const pathIn = ({ dataDir }: AddressConfig): string => join(dataDir, "addresses");

/** Writes the record if it has changed, and returns it. */
function updateRecord(
  config: AddressConfig,
  before: AddressRecord | null,
  record: AddressRecord,
): AddressRecord {
  if (JSON.stringify(record) === JSON.stringify(before)) return record;
  const ids = Object.keys(record.file).map(Number);
  const settled = ids.filter((id) => !(id in record.moves));
  writeDurably(pathIn(config), `${JSON.stringify({ ...record, settled })}\n`);
  return record;
}

/** Returns null if the `addresses` file is missing or corrupt. */
function readRecord(config: AddressConfig): AddressRecord | null {
  try {
    const text = readFileSync(pathIn(config), "utf8");
    const { file, settled, hinted, moves } = STORED_RECORD.parse(JSON.parse(text));
    // Leave out an override of version 0.2.0, so that it counts as a changed entry.
    const isKnown = (id: number): boolean =>
      settled.includes(id) || hinted.includes(id) || id in moves;
    const known = Object.entries(file).filter(([id]) => isKnown(Number(id)));
    return { file: Object.fromEntries(known), moves };
  } catch {
    return null;
  }
}
