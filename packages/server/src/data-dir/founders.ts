/** Keeps the `founders` file, which records the voters with which a data directory first started. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { crc32 } from "node:zlib";
import { foundersAtStart, isBlank, loggedState, type Storage } from "@raftarium/node";
import { z } from "zod";
import { readJsonFile, writeDurably } from "../base/durable-file.ts";
import { configuredAddresses } from "../config/configured-members.ts";
import type { NodeConfig } from "../config/load.ts";

const ADDRESSES = z.record(z.string(), z.string());
const RECORD = z.object({
  founders: ADDRESSES,
  /** True if the directory comes from a version without directory ids, which peers may still run. */
  predatesIds: z.boolean(),
});
const STORED_RECORD = RECORD.extend({
  /** True if no command asked for these founders. They count only once the node has taken part in a cluster. */
  isProvisional: z.boolean(),
  checksum: z.number(),
}).refine((stored) => stored.checksum === checksumOf(stored, stored.isProvisional));
/** Versions 0.2.0 and 0.3.0 kept the `peers` of their last start in the file `addresses`. */
const LAST_PEERS = z.object({ file: ADDRESSES });

export type FoundingRecord = z.output<typeof RECORD>;

/**
 * Returns the directory's record, after writing it if necessary. Call this before `identifyProcess`.
 *
 * @param isCommanded true for `--bootstrap`
 * @throws Error if the record is damaged, or if the directory is empty and must not found a cluster
 */
export function loadFounders(
  config: Pick<NodeConfig, "dataDir" | "peers" | "join" | "bootstrap">,
  recovered: Storage["recovered"],
  isCommanded = false,
): FoundingRecord {
  const { dataDir } = config;
  const file = join(dataDir, "founders");
  const stored = readJsonFile(file, STORED_RECORD);
  const isUpgrade = stored === null && !isBlank(recovered);
  // The founders apply again if an uncommitted configuration is truncated.
  const entries = recovered.entries.filter(({ index }) => index <= recovered.hardState.commitIndex);
  const needsLast = isUpgrade && !loggedState({ ...recovered, entries }).configuration;
  const last = needsLast ? readJsonFile(join(dataDir, "addresses"), LAST_PEERS) : null;
  // Either list may be partial, and omitting a founder would shrink the quorum.
  const settings = { ...config, peers: { ...configuredAddresses(config), ...last?.file } };
  const isVoid = stored === null || (stored.isProvisional && isBlank(recovered));
  const founders = foundersAtStart(settings, isVoid ? null : stored.founders, recovered);
  if (founders === null) {
    throw new Error(
      `cannot start: expected this node's data in ${resolve(dataDir)}, since bootstrap is false, ` +
        "found none. If the data is lost, replace the member (docs/guides/membership.md). Only if the " +
        "cluster is new, run this command once with --bootstrap, or pass bootstrap: true to startNode",
    );
  }
  const predatesIds = stored?.predatesIds ?? (isUpgrade && !existsSync(join(dataDir, "identity")));
  const record = { founders, predatesIds };
  const isProvisional = isBlank(recovered)
    ? config.bootstrap && !isCommanded
    : stored?.isProvisional === true;
  const checksum = checksumOf(record, isProvisional);
  // Version 0.3.0 told founders to set `join` too, so the key does not show that this node is none.
  const isCertain = !(isUpgrade && config.join);
  if (isCertain && checksum !== stored?.checksum) {
    writeDurably(file, `${JSON.stringify({ ...record, isProvisional, checksum })}\n`);
  }
  return record;
}

function checksumOf({ founders, predatesIds }: FoundingRecord, isProvisional: boolean): number {
  return crc32(JSON.stringify([founders, predatesIds, isProvisional]));
}
