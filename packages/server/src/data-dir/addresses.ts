/**
 * Determines this node's address and the peer addresses in its configuration file, which the core
 * compares with those in the log.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { addressOverridesOf, endpointsOf, settleAddresses } from "@raftarium/node";
import type { Configuration, NodeId, RaftStatus, Storage } from "@raftarium/node";
import { splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";
import { writeDurably } from "../base/durable-file.ts";

type Addresses = Configuration["addresses"];

/**
 * The content of the `addresses` file: the peer addresses from the last configuration file, and the
 * members whose address in the log has since matched the configured one.
 */
interface AddressRecord {
  readonly file: Addresses;
  readonly settled: readonly NodeId[];
  /** The members whose configured address is a hint that the log has not confirmed yet. */
  readonly hinted: readonly NodeId[];
}

export interface AddressOverrides {
  /** The addresses in the configuration file that override those in the log. */
  readonly namedAddresses: Addresses;
  /** The addresses in the configuration file of members that the log does not list yet. */
  readonly addressHints: Addresses;
}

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

/**
 * Returns the configured addresses that differ from those in the log and are newer, so they
 * override them, and hints for the members that the log does not list yet.
 */
export function loadAddressOverrides(
  config: AddressConfig,
  recovered: Storage["recovered"],
): AddressOverrides {
  const file = addressesIn(config);
  const record = readRecord(pathIn(config));
  const before = JSON.stringify(record?.file) === JSON.stringify(file) ? record : null;
  const { settled, ...overrides } = addressOverridesOf(
    file,
    recovered,
    before?.settled ?? [],
    before?.hinted,
  );
  const hinted = Object.keys(overrides.addressHints).map(Number);
  updateRecord(config, record, { file, settled, hinted });
  return overrides;
}

/**
 * Returns a function to call with the node's status. The function records each address override or
 * hint that is no longer needed because the log now has the same address.
 */
export function createOverrideTracker(
  config: AddressConfig,
): (status: Pick<RaftStatus, "namedAddresses" | "addressHints">) => void {
  let record = readRecord(pathIn(config));
  return (status) => {
    if (record === null) return;
    const { file } = record;
    try {
      record = updateRecord(config, record, { file, ...settleAddresses(file, record, status) });
    } catch (error) {
      // A full disk must not stop the node. The next call writes the record again.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  };
}

type AddressConfig = Pick<NodeConfig, "dataDir" | "peers">;

const pathIn = ({ dataDir }: AddressConfig): string => join(dataDir, "addresses");

function addressesIn({ peers }: AddressConfig): Addresses {
  return Object.fromEntries(peers.map(({ id, address }) => [id, address]));
}

/** Writes the record if it has changed, and returns it. */
function updateRecord(
  config: AddressConfig,
  before: AddressRecord | null,
  record: AddressRecord,
): AddressRecord {
  const text = JSON.stringify(record);
  if (text !== JSON.stringify(before)) writeDurably(pathIn(config), `${text}\n`);
  return record;
}

/**
 * Returns null if the `addresses` file is missing or corrupt. All configured addresses then count
 * as new.
 */
function readRecord(path: string): AddressRecord | null {
  try {
    const found = JSON.parse(readFileSync(path, "utf8")) as Partial<AddressRecord> | null;
    // Older versions wrote no `hinted` field.
    const { file, settled, hinted = [] } = found ?? {};
    if (typeof file !== "object" || !Array.isArray(settled) || !Array.isArray(hinted)) return null;
    return { file, settled, hinted };
  } catch {
    return null;
  }
}
