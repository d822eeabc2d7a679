/**
 * Moves nodes to new addresses and edits their configuration files, like an operator who does only
 * what the membership guide requires. Other entries in the files stay stale or missing.
 *
 * To _declare_ a move is to change the member's address in other nodes' files before the log has
 * the new address (docs/guides/membership.md).
 */
import type { FaultAction } from "../base/faults.ts";
import type { RunContext } from "../clients/run-context.ts";
import type { VirtualProcess } from "../environment/process.ts";
import { containsVoterMajority, requiredConfigurations } from "./healing.ts";

type Cluster = Pick<RunContext, "fleet" | "chain">;

/**
 * Restarts nodes with their data directories at new addresses, leaving the old addresses unused.
 */
export function moveNodes(
  cluster: Cluster,
  { nodeIds, corrected }: Extract<FaultAction, { kind: "move" }>,
): void {
  const { fleet } = cluster;
  const movers = nodeIds.flatMap((nodeId) => fleet.find(nodeId) ?? []);
  for (const mover of movers) {
    mover.crash();
    mover.address = fleet.router.allocateAddress(mover.nodeId, mover.serverId);
    mover.editFile({ [mover.nodeId]: mover.address });
  }
  if (corrected !== "own")
    editConfigurationFiles(cluster, corrected === "all" ? fleet.all : movers, movers);
  for (const mover of movers) mover.start();
}

/**
 * Writes the current addresses of `members` to the configuration files of `editors`. Writing an
 * address that is not in the log declares a move, so the operator first deletes the other copies of
 * that member's data directory. A member that a copy is replacing is skipped.
 *
 * @param isRepeated true to make unchanged entries declare their moves again
 */
export function editConfigurationFiles(
  cluster: Cluster,
  editors: readonly VirtualProcess[],
  members: readonly VirtualProcess[],
  isRepeated = false,
): void {
  const { fleet, chain } = cluster;
  const declared = members.filter((member) => !isBeingReplaced(member, cluster));
  for (const { nodeId, address } of declared) {
    const { index, configuration } = chain.committed;
    if (index > 0 && configuration.addresses[nodeId] === address) continue;
    for (const copy of fleet.copies) if (copy.nodeId === nodeId) copy.retire();
  }
  const entries = Object.fromEntries(declared.map(({ nodeId, address }) => [nodeId, address]));
  for (const editor of editors) editor.editFile(entries, isRepeated);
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
 * Declares all moves if too few healed nodes are at their logged addresses to elect a leader.
 * Otherwise no file is edited. Returns false if the healed nodes lack a majority even after that, or
 * if a declaration would be false.
 */
export function declareMovesIfNeeded(cluster: Cluster, healed: readonly VirtualProcess[]): boolean {
  const { fleet, chain } = cluster;
  const alive = fleet.processes.filter(({ retired, isImpostor }) => !retired && !isImpostor);
  const required = requiredConfigurations(alive, chain.committed);
  const placed = healed.filter(({ nodeId }) =>
    required.every(({ index, configuration }) => {
      // Until the log has a configuration, each node uses the addresses in its own file.
      const addresses =
        index === 0 && nodeId in configuration.addresses
          ? healed.flatMap(({ configuredAddresses }) => configuredAddresses[nodeId] ?? [])
          : [configuration.addresses[nodeId] ?? ""];
      const isTaken = (address: string): boolean =>
        alive.some((one) => one.nodeId === nodeId && one.address === address);
      return addresses.every((address) => address === "" || isTaken(address));
    }),
  );
  if (containsVoterMajority(placed, required)) return true;
  // Every entry of the files declares a move again, so all of them must be current. That is
  // impossible for a member that a copy is replacing.
  const members = fleet.all.filter(({ retired, isImpostor }) => !retired && !isImpostor);
  if (members.some((member) => isBeingReplaced(member, cluster))) return false;
  editConfigurationFiles(cluster, healed, members, true);
  return containsVoterMajority(healed, required);
}

/**
 * Returns true if a healed node has stopped using a declared address that is not in its log yet.
 * That happens when the node catches up on an earlier change of the same member's address. The
 * operator must then declare the move again.
 */
export function hasLostDeclaredMove(healed: readonly VirtualProcess[]): boolean {
  return healed.some(({ running, configuredAddresses }) => {
    if (running === null) return false;
    const { configuration, namedAddresses = {} } = running.node.status();
    return healed.some(
      ({ nodeId, address }) =>
        configuredAddresses[nodeId] === address &&
        (configuration.addresses[nodeId] || address) !== address &&
        !(nodeId in namedAddresses),
    );
  });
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
    // The server refuses the change unless a majority of the voters responds without the mover.
    const progress = leader.running?.node.status().progress ?? [];
    const active = progress.filter((peer) => peer.recentlyActive && peer.nodeId !== nodeId);
    if (!containsVoterMajority([leader, ...active], [leader.configuration])) continue;
    leader.changeMembers({ kind: "move", nodeId, address }, () => undefined);
  }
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
  return isMember && moved === true && reachesLeader;
}
