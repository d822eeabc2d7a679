/**
 * Moves nodes and edits their configuration files, as an operator who does no more than the
 * membership guide requires. Entries that the operator does not touch stay stale or missing.
 */
import type { FaultAction } from "../base/faults.ts";
import type { RunContext } from "../clients/run-context.ts";
import type { VirtualProcess } from "../environment/process.ts";
import { includeMajority, requiredConfigurations } from "./healing.ts";

type Cluster = Pick<RunContext, "fleet" | "chain">;

/** Restarts nodes with their data directories at new addresses. Nothing stays at the old ones. */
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
 * Writes the current addresses of `members` to the files of `editors`. This declares each move that
 * the log lacks, so the operator first deletes the other copies of that member's data directory.
 * Returns the members whose address the operator could vouch for.
 *
 * @param isRepeated true to make even the unchanged entries declare a move
 */
export function editConfigurationFiles(
  cluster: Cluster,
  editors: readonly VirtualProcess[],
  members: readonly VirtualProcess[],
  isRepeated = false,
): readonly VirtualProcess[] {
  const { fleet, chain } = cluster;
  const declared = members.filter((member) => !isBeingReplaced(member, cluster));
  for (const { nodeId, address } of declared) {
    const { index, configuration } = chain.committed;
    if (index > 0 && configuration.addresses[nodeId] === address) continue;
    for (const copy of fleet.copies) if (copy.nodeId === nodeId) copy.retire();
  }
  const entries = Object.fromEntries(declared.map(({ nodeId, address }) => [nodeId, address]));
  for (const editor of editors) editor.editFile(entries, isRepeated);
  return declared;
}

/** Returns true if a configuration that may be in effect names another copy of the member. */
function isBeingReplaced({ nodeId, serverId }: VirtualProcess, { fleet, chain }: Cluster): boolean {
  return requiredConfigurations(fleet.processes, chain.committed).some(
    ({ configuration: { addresses } }) =>
      (addresses[nodeId] ?? "") !== "" &&
      fleet.router.serverIdAt(nodeId, addresses[nodeId]) !== serverId,
  );
}

/**
 * Declares all moves if too few healed nodes are at their logged addresses to elect a leader, and
 * otherwise edits no file. Returns false if even that cannot give them a majority.
 */
export function declareMovesIfNeeded(cluster: Cluster, healed: readonly VirtualProcess[]): boolean {
  const { fleet, chain } = cluster;
  const alive = fleet.processes.filter(({ retired, isImpostor }) => !retired && !isImpostor);
  const required = requiredConfigurations(alive, chain.committed);
  const placed = healed.filter(({ nodeId }) =>
    required.every(({ index, configuration }) => {
      // Until the log has a configuration, each node has its own in its file.
      const addresses =
        index === 0 && nodeId in configuration.addresses
          ? healed.flatMap(({ configuredAddresses }) => configuredAddresses[nodeId] ?? [])
          : [configuration.addresses[nodeId] ?? ""];
      const isTaken = (address: string): boolean =>
        alive.some((one) => one.nodeId === nodeId && one.address === address);
      return addresses.every((address) => address === "" || isTaken(address));
    }),
  );
  if (includeMajority(placed, required)) return true;
  const declared = editConfigurationFiles(cluster, healed, healed, true);
  return includeMajority([...new Set([...placed, ...declared])], required);
}

/**
 * Returns true if a healed node has ended a declared move that the log still lacks. That happens when
 * it catches up on an earlier change of that member's address. The operator then repeats the declaration.
 */
export function hasLostDeclaration(healed: readonly VirtualProcess[]): boolean {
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
    if (!includeMajority([leader, ...active], [leader.configuration])) continue;
    leader.changeMembers({ kind: "move", nodeId, address }, () => undefined);
  }
}

/** A node asks to be moved with its vote requests, which go to the voters in its own log. */
function asksToMove(mover: VirtualProcess, leader: VirtualProcess): boolean {
  const { voters, learners } = mover.configuration.configuration;
  const { moved, targetAddress } = mover.running!.node.senderTo(leader.nodeId);
  const isMember = voters.includes(mover.nodeId) || learners.includes(mover.nodeId);
  const reachesLeader = voters.includes(leader.nodeId) && targetAddress === leader.address;
  return isMember && moved === true && reachesLeader;
}
