/** Formats the output of a restore: the new node, what it could not keep, and the next steps. */
import { resolve } from "node:path";
import type { NodeConfig } from "../config/load.ts";
import type { BackupMetadata } from "../data-dir/backup-file.ts";
import { restoreStartOf } from "./restore-start.ts";

const SESSIONS = `- Client sessions have ended. If this backup, or another of the same cluster, was restored before,
  indexes and session ids repeat, and a write in an old session can be acknowledged without being
  stored. Restart the programs that have sessions.`;
const WITHOUT_BUMP = `- The revisions since the backup repeat, so open watches miss changes, and fencing tokens decrease
  even if all programs restart. To avoid both, restore with --bump-revision and --mark-compacted.`;
const WITH_BUMP = `- A second restore needs a larger --bump-revision than the first. Otherwise revisions repeat, so
  open watches miss changes, and fencing tokens decrease.`;
const WITHOUT_INDEX = `- This backup is from a release before 0.7.0, so the index is derived from its date and needs more
  than 32 bits. The term and the time that commands receive can be lower than before.`;

export function formatRestoreReport(
  config: NodeConfig,
  metadata: BackupMetadata,
  revisionBump: number,
): string {
  const { cluster: source, revision, takenAt } = metadata;
  const { index, term } = restoreStartOf(metadata);
  const isKv = metadata.stateMachine === "kv";
  const bumped = revisionBump === 0 ? "" : `, bumped from ${revision} and marked as compacted`;
  return [
    `node ${config.id} of cluster ${config.cluster}, in ${resolve(config.dataDir)}`,
    `  from      a snapshot of cluster ${source}, taken ${takenAt}`,
    ...(revision === undefined ? [] : [`  revision  ${revision + revisionBump}${bumped}`]),
    `  index     ${index}, in term ${term}`,
    "",
    "The restore affects the programs that used the old cluster (docs/guides/backup.md):",
    "",
    SESSIONS,
    ...(isKv ? [revisionBump === 0 ? WITHOUT_BUMP : WITH_BUMP] : []),
    ...(!isKv && metadata.index === undefined ? [WITHOUT_INDEX] : []),
    "",
    nextSteps(config, revisionBump),
  ].join("\n");
}

function nextSteps({ id, peers }: NodeConfig, revisionBump: number): string {
  const others = peers.filter((peer) => peer.id !== id).map((peer) => peer.id);
  if (others.length === 0) return "Start the node as usual.";
  const nodes = others.length === 1 ? `node ${others[0]}` : `nodes ${others.join(", ")}`;
  const flags = revisionBump === 0 ? "" : " and with the same --bump-revision";
  return `A restore creates a new cluster without the writes since the backup, so this node cannot rejoin the old one.

- Does a majority of the old nodes still have its data? Then replace this member instead, which loses
  nothing (docs/guides/membership.md), and leave the other nodes as they are.
- Should the whole cluster return to the backup? Restore ${nodes} from the same file${flags}, too,
  before you start any node, and use this release for each. Then start all nodes as usual.`;
}
