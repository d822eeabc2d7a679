/** Formats the output of a restore: the new nodes, what it could not keep, and the next steps. */
import { resolve } from "node:path";
import type { NodeConfig } from "../config/load.ts";
import type { BackupMetadata } from "../data-dir/backup-file.ts";
import type { RestoreStart } from "./restore-start.ts";

const KEPT_REVISIONS = `The revisions since the backup repeat, so open watches miss changes, and fencing tokens decrease.`;
const WITHOUT_INDEX = `This backup is from a release before 0.7.0, so the term and the time that commands receive can be
lower than before.`;
/** This applies even if all `peers` are restored, because they omit the members that joined later. */
const OLD_MEMBERS = `A restore creates a new cluster without the writes since the backup, so a restored node cannot rejoin
the old one. Does a majority of the old nodes, including those that joined later, still have its data?
Then start no restored node, and replace the lost member instead, which loses nothing
(docs/guides/membership.md). Otherwise stop all old nodes, and continue:`;

export function formatRestoreReport(
  configs: readonly NodeConfig[],
  metadata: BackupMetadata,
  { index, term }: RestoreStart,
  keepsRevisions: boolean,
): string {
  const { cluster: source, revision, takenAt } = metadata;
  const isKv = metadata.stateMachine === "kv";
  const raised = `${index}, raised from ${revision}; earlier revisions are compacted`;
  return [
    ...configs.map(
      ({ id, cluster, dataDir }) => `node ${id} of cluster ${cluster}, in ${resolve(dataDir)}`,
    ),
    `  from      a snapshot of cluster ${source}, taken ${takenAt}`,
    ...(isKv ? [`  revision  ${keepsRevisions ? revision : raised}`] : []),
    `  index     ${index}, in term ${term}`,
    "",
    ...(isKv && keepsRevisions ? [KEPT_REVISIONS, ""] : []),
    ...(!isKv && metadata.index === undefined ? [WITHOUT_INDEX, ""] : []),
    ...(metadata.isImported ? [] : [OLD_MEMBERS, ""]),
    nextSteps(configs),
  ].join("\n");
}

function nextSteps(configs: readonly NodeConfig[]): string {
  const others = configs[0]!.peers
    .map((peer) => peer.id)
    .filter((id) => configs.every((config) => config.id !== id));
  if (others.length === 0) return `Start the ${configs.length === 1 ? "node" : "nodes"} as usual.`;
  const nodes = others.length === 1 ? `node ${others[0]}` : `nodes ${others.join(", ")}`;
  return `Restore ${nodes} from the same file, too, with the same flags and this release, before you start
any node. Then start all nodes as usual.`;
}
