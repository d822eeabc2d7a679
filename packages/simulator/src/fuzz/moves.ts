/**
 * Moves nodes to new addresses and edits their configuration files, like an operator who does only
 * what the membership guide requires. Other entries in the files stay stale or missing.
 */
import { quorumValue, votersOf, type Configuration } from "@raftarium/raft";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { FaultAction, FileEdit } from "../base/faults.ts";
import type { RunContext } from "../clients/run-context.ts";
import { containsVoterMajority, requiredConfigurations } from "./healing.ts";

type Cluster = Pick<RunContext, "fleet" | "chain" | "counts">;

/** Restarts nodes with their data directories at other addresses. */
export function moveNodes(
  { fleet }: Cluster,
  { nodeIds, corrected, isSwap = false, isForced }: Extract<FaultAction, { kind: "move" }>,
): void {
  const movers = nodeIds.flatMap((nodeId) => fleet.find(nodeId) ?? []);
  const vacated = movers.map(({ address }) => address);
  for (const [at, mover] of movers.entries()) {
    mover.crash();
    mover.address = isSwap
      ? fleet.router.reuseAddress(mover, vacated[(at + 1) % vacated.length]!)
      : fleet.router.allocateAddress(mover.nodeId, mover.serverId);
    editConfigurationFiles([mover], [mover]);
  }
  const editors = { own: [], theirs: movers, all: fleet.all }[corrected];
  editConfigurationFiles(editors, isForced === true ? fleet.all : movers, isForced);
  for (const mover of movers) mover.start();
  // The operator vouches for the addresses only now, and not when a stopped node starts later.
  for (const editor of editors) editor.forcesMove &&= editor.health !== "crashed";
}

/** Writes the current addresses of `members` to the configuration files of `editors`. */
export function editConfigurationFiles(
  editors: readonly VirtualProcess[],
  members: readonly VirtualProcess[],
  forcesMove = false,
): void {
  const entries = Object.fromEntries(members.map(({ nodeId, address }) => [nodeId, address]));
  for (const editor of editors)
    editor.editFile({ peers: { ...editor.file.peers, ...entries } }, forcesMove);
}

/** Makes an edit that no procedure asks for, and that must do no harm. */
export function applyFileEdit({ fleet }: Cluster, nodeId: number, edit: FileEdit): void {
  const editor = fleet.find(nodeId);
  if (editor === undefined || editor.isImpostor) return;
  // For half of the nodes, an edit coincides with an upgrade.
  if (nodeId % 2 === 0) editor.founders = { ...editor.founders, isUpgraded: true };
  const { address, file, initialConfiguration } = editor;
  const { [nodeId]: _own, ...others } = file.peers;
  switch (edit) {
    case "lists only the node itself":
      return editor.editFile({ peers: { [nodeId]: address }, join: false });
    case "lists the current members":
      return editConfigurationFiles([editor], fleet.all);
    case "lists the founders":
      return editor.editFile({ peers: { ...initialConfiguration.addresses, [nodeId]: address } });
    case "omits the node itself":
      // The node then reports only its port, which the simulator's first addresses do not have.
      return address.includes(":") ? editor.editFile({ peers: others, join: true }) : undefined;
    case "toggles join":
      return editor.editFile({ join: !file.join });
  }
}

/**
 * Returns true if the committed or a pending configuration has the address of another copy of the
 * member's data directory.
 */
function isBeingReplaced({ nodeId, serverId }: VirtualProcess, { fleet, chain }: Cluster): boolean {
  return requiredConfigurations(fleet.processes, chain.committed).some(
    ({ configuration: { addresses } }) =>
      (addresses[nodeId] ?? "") !== "" &&
      fleet.router.serverIdAt(nodeId, addresses[nodeId]) !== serverId,
  );
}

/**
 * Corrects all files if too few healed nodes are at their logged addresses to elect a leader, and
 * forces the move unless every voter takes part. Returns false if the healed nodes lack a majority
 * even after that, or if forcing the move would be unsafe.
 *
 * @param hasStalled true if the healed nodes have already missed a deadline for progress
 */
export function completeMovesIfNeeded(
  cluster: Cluster,
  healed: readonly VirtualProcess[],
  hasStalled = false,
): boolean {
  const { fleet, chain } = cluster;
  const alive = fleet.processes.filter(({ retired, isImpostor }) => !retired && !isImpostor);
  const required = requiredConfigurations(alive, chain.committed);
  const placed = healed.filter(({ nodeId }) =>
    required.every(({ configuration: { addresses } }) => {
      const address = addresses[nodeId] ?? "";
      return (
        address === "" || alive.some((one) => one.nodeId === nodeId && one.address === address)
      );
    }),
  );
  if (containsVoterMajority(placed, required)) return true;
  // Every entry of the files must be current, which is impossible for a member that a copy is replacing.
  const members = fleet.all.filter(({ retired, isImpostor }) => !retired && !isImpostor);
  if (members.some((member) => isBeingReplaced(member, cluster))) return false;
  for (const copy of fleet.copies) copy.retire();
  const takesPart = (voter: number): boolean =>
    healed.some(({ nodeId, address, configuration: { configuration } }) => {
      const isPlaced = placed.some((one) => one.nodeId === voter);
      // A mover must find another address of its own in its log.
      return (
        nodeId === voter && (isPlaced || (configuration.addresses[voter] || address) !== address)
      );
    });
  const isStuck = hasStalled && healed.some((one) => waitsForLeader(one, healed));
  const isUnanimous =
    !isStuck &&
    required.every(
      ({ configuration }) =>
        votersOf(configuration).every(takesPart) && !isBlockedByFewMovers(configuration, healed),
    );
  cluster.counts.add(isUnanimous ? "most voters moved" : "move forced");
  editConfigurationFiles(healed, members, !isUnanimous);
  return containsVoterMajority(healed, required);
}

/**
 * Returns true if a moved voter asks for no unanimous election, because its own log has the current
 * addresses of a majority. If the others lack those entries, it also refuses them its vote.
 */
function waitsForLeader(voter: VirtualProcess, healed: readonly VirtualProcess[]): boolean {
  const { configuration } = voter.configuration;
  const placed = healed.filter(
    ({ nodeId, address }) => configuration.addresses[nodeId] === address,
  );
  const isMovedVoter = votersOf(configuration).includes(voter.nodeId) && !placed.includes(voter);
  return isMovedVoter && containsVoterMajority(placed, [voter.configuration]);
}

/** Returns true if fewer than half of the voters have moved, and yet the others are no quorum. */
function isBlockedByFewMovers(
  configuration: Configuration,
  healed: readonly VirtualProcess[],
): boolean {
  const stays = (voter: number): boolean =>
    healed.some(
      ({ nodeId, address }) =>
        nodeId === voter && (configuration.addresses[voter] || address) === address,
    );
  const voters = votersOf(configuration);
  const hasQuorum = quorumValue(configuration, (voter) => Number(stays(voter))) === 1;
  return !hasQuorum && voters.filter(stays).length * 2 > voters.length;
}

/**
 * Returns true if a healed node has stopped using a declared address that is not in its log yet.
 * That happens when the node catches up on an earlier change of the same member's address. The
 * operator must then force the move again.
 */
export function hasLostDeclaredMove(healed: readonly VirtualProcess[]): boolean {
  return healed.some(({ running, file }) => {
    if (running === null) return false;
    const { configuration, namedAddresses = {} } = running.node.status();
    return healed.some(
      ({ nodeId, address }) =>
        file.peers[nodeId] === address &&
        (configuration.addresses[nodeId] || address) !== address &&
        !(nodeId in namedAddresses),
    );
  });
}

/**
 * Moves each healed voter that a peer refuses at its old address to an unused one, as that peer's log
 * advises. Returns true if there was such a voter. The operator must then force the move.
 */
export function moveReturnedVoters(cluster: Cluster, healed: readonly VirtualProcess[]): boolean {
  const refused = healed.flatMap(({ running }) => running?.node.status().returnedVoters ?? []);
  const nodeIds = healed.map(({ nodeId }) => nodeId).filter((nodeId) => refused.includes(nodeId));
  if (nodeIds.length === 0) return false;
  cluster.counts.add("returned voter moved again");
  moveNodes(cluster, { kind: "move", nodeIds, corrected: "own" });
  return true;
}

/** Runs `member update` for each healed member that has moved but cannot tell the leader so. */
export function updateUnannouncedMoves(
  leader: VirtualProcess,
  healed: readonly VirtualProcess[],
): void {
  const { configuration } = leader.configuration;
  for (const mover of healed) {
    const { nodeId, address } = mover;
    const logged = configuration.addresses[nodeId] ?? "";
    if (logged === "" || logged === address || mover === leader) continue;
    if (mover.running === null || asksToMove(mover, leader)) continue;
    updateMember(leader, mover);
  }
}

/** Runs `member update` with the address of a process. */
export function updateMember(leader: VirtualProcess, { nodeId, address }: VirtualProcess): void {
  // The server refuses the change unless a majority of the voters responds without the mover.
  const progress = leader.running?.node.status().progress ?? [];
  const active = progress.filter((peer) => peer.recentlyActive && peer.nodeId !== nodeId);
  if (!containsVoterMajority([leader, ...active], [leader.configuration])) return;
  leader.changeMembers({ kind: "move", nodeId, address }, () => undefined);
}

/**
 * Returns true if the moved node can itself ask the leader to update its address. It asks in its
 * vote requests, which go only to the voters in its own log.
 */
function asksToMove(mover: VirtualProcess, leader: VirtualProcess): boolean {
  const { voters, learners } = mover.configuration.configuration;
  const { moved, targetAddress } = mover.running!.node.senderTo(leader.nodeId);
  const isMember = voters.includes(mover.nodeId) || learners.includes(mover.nodeId);
  const reachesLeader = voters.includes(leader.nodeId) && targetAddress === leader.address;
  return isMember && mover.nodeId in mover.file.peers && moved === true && reachesLeader;
}
