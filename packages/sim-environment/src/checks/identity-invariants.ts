/**
 * Checks that an uncommitted membership change does not make a node forget the ids in its committed
 * configuration. Without them it would accept an empty data directory, or a node of another cluster.
 */
import { isMember, type NodeId, type Raft } from "@raftarium/raft";
import type { ViolationReporter } from "../base/violation-reporter.ts";

/** Checks the ids with which node `id` sends a message to `to`. */
export function checkSenderIds(
  raft: Pick<Raft, "activeConfiguration" | "committedConfiguration" | "senderTo">,
  id: NodeId,
  to: NodeId,
  report: ViolationReporter,
): void {
  const { configuration, configurationIndex } = raft.committedConfiguration();
  if (configurationIndex === raft.activeConfiguration().configurationIndex) return;
  const { identities } = configuration;
  if (identities === undefined || !isMember(configuration, id)) return;
  const { clusterId, targetDirectoryId } = raft.senderTo(to);
  const directoryId = identities.directories[to] ?? targetDirectoryId;
  if (clusterId === identities.clusterId && targetDirectoryId === directoryId) return;
  report(
    "configuration chain",
    `addresses node ${to} with cluster id ${clusterId} and directory id ${targetDirectoryId}, ` +
      `but its committed configuration has ${identities.clusterId} and ${directoryId}`,
  );
}
