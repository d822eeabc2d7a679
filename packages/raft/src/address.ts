/**
 * Member addresses, and the check that a message comes from the address at which its sender is
 * expected.
 *
 * A copy of a data directory has the same directory id as the original, but lacks the votes and
 * acknowledgements that the original made after the copy was taken. Only the address tells the two
 * apart, so messages from an unexpected address are ignored. A member is expected at its address in
 * the configuration, or at a newer address set by this node's operator (`namedAddresses`).
 *
 * A member that has moved counts again once the leader has replicated its new address. The leader
 * does so when it receives messages from the new address and none from the old one. The exception
 * is a member that knows of no other address for itself: in that case the cluster has moved the
 * member away from there. The moving member does not count toward the quorum for this change, so
 * every committed entry is stored on a majority of the others, whatever state the member may have
 * lost.
 */
import { configurationAt } from "./configurations.ts";
import type { Core } from "./core.ts";
import { isJoint, isMember, isVoter, quorumValue } from "./quorum.ts";
import { loggedConfiguration } from "./logged.ts";
import type { Addresses, Configuration, Message, NodeId, NodeIds } from "./types.ts";
import type { RaftStatus, RecoveredState, Sender } from "./types.ts";

/** Returns the address at which this node expects a member, or undefined if none is known. */
export function addressOf(core: Core, nodeId: NodeId): string | undefined {
  const named = isOverrideSuspended(core, nodeId) ? undefined : core.named.get(nodeId);
  return named ?? core.configuration.addresses[nodeId];
}

/**
 * Returns true if a member with an address override is contacted at its old address. If it stays
 * silent there, successive election timeouts alternate between both addresses, because its last
 * message may have been sent just before it moved.
 */
function isOverrideSuspended({ stayed }: Core, nodeId: NodeId): boolean {
  const timeouts = stayed.get(nodeId);
  return timeouts !== undefined && (timeouts === 0 || timeouts % 2 === 1);
}

/** Counts an election timeout for each member that was last heard from at its old address. */
export function alternateAddresses(core: Core): void {
  if (core.stayed.size === 0) return;
  for (const [nodeId, timeouts] of core.stayed) core.stayed.set(nodeId, timeouts + 1);
  reportAddresses(core);
}

/**
 * Splits an address into its endpoints. An address may list several comma-separated endpoints of
 * the same member.
 */
export function endpointsOf(address: string): string[] {
  return address.split(",");
}

/**
 * Returns true if `address`, as reported by a node, has at least one endpoint in common with
 * `expected`. An endpoint without a host, such as `:7101`, matches that port on any host name.
 */
export function isSameAddress(address: string, expected: string): boolean {
  if (address === expected) return true;
  const endpoints = endpointsOf(expected);
  return endpointsOf(address).some((own) =>
    endpoints.some(
      (endpoint) => own === endpoint || (own.startsWith(":") && endpoint.endsWith(own)),
    ),
  );
}

/**
 * Returns true if `address` keeps every endpoint of `before`, so that the change can only add
 * endpoints.
 */
export function keepsEndpoints(before: string, address: string): boolean {
  const endpoints = endpointsOf(address);
  return endpointsOf(before).every((endpoint) => endpoints.includes(endpoint));
}

/**
 * Returns true if this node's own address differs from its address in the latest committed
 * configuration.
 */
export function hasMoved(core: Core): boolean {
  const { address } = core.options;
  if (address === undefined) return false;
  const logged = configurationAt(core, core.commitIndex).configuration.addresses[core.id];
  return logged !== undefined && logged !== "" && !isSameAddress(address, logged);
}

/**
 * Returns true if a message comes from the address at which its sender is expected. Also records
 * address mismatches and moved members in `core`.
 */
export function checkSenderAddress(
  core: Core,
  from: NodeId,
  sender: Sender,
  message: Message,
): boolean {
  recordExpectedAddress(core, from, sender);
  const { address } = sender;
  const logged = core.configuration.addresses[from];
  if (address === undefined) return true;
  const leads = message.type === "append-entries" || message.type === "install-snapshot";
  const isExpected =
    // Fast path: the sender is at its configured address, and there are no overrides or mismatches.
    (address === logged && core.named.size + core.misplaced.size === 0) ||
    // A node that is catching up replays outdated addresses from the log, so it must keep accepting
    // its current leader even if the leader's address differs from those.
    !isMember(core.configuration, core.id) ||
    (leads && core.followed?.nodeId === from && core.followed.address === address);
  if (isExpected || logged === undefined || logged === "") {
    if (leads) recordLeaderAddress(core, from, address);
    return true;
  }
  const isLogged = isSameAddress(address, logged);
  if (!isLogged) adoptHint(core, from, address);
  const named = core.named.get(from);
  if (isLogged || (named !== undefined && isSameAddress(address, named))) {
    if (core.misplaced.size > 0) core.misplaced.delete(from);
    if (leads) recordLeaderAddress(core, from, address);
    if (named === undefined) return true;
    // The operator may have configured a new address before the member has actually moved.
    const hasStayed = isLogged && address !== named;
    const wasSuspended = isOverrideSuspended(core, from);
    if (hasStayed) core.stayed.set(from, 0);
    else core.stayed.delete(from);
    if (hasStayed !== wasSuspended) reportAddresses(core);
    if (!isLogged) recordArrival(core, from, named);
    return true;
  }
  core.misplaced.set(from, address);
  if (leads) core.misled = true;
  const reportsMove = sender.moved === true && !address.startsWith(":");
  if (reportsMove && isEligibleForMove(core, from)) recordArrival(core, from, address);
  return false;
}

/** Turns a member's address hint into an override if the member has sent a message from there. */
function adoptHint(core: Core, nodeId: NodeId, address: string): void {
  const hint = core.hints.get(nodeId);
  if (hint === undefined || !isSameAddress(address, hint)) return;
  core.hints.delete(nodeId);
  core.named.set(nodeId, hint);
  reportAddresses(core);
}

/**
 * Adopts the leader's new address once a vote response confirms it, that is, once a voter reports
 * the same unexpected address from which this node has received the leader's messages.
 */
export function learnLeaderAddress(core: Core, message: Message): void {
  if (message.type !== "request-vote-response") return;
  const { leaderId, leaderAddress } = message;
  if (!core.misled || leaderId === undefined || leaderAddress === undefined) return;
  if (core.misplaced.get(leaderId) !== leaderAddress) return;
  core.named.set(leaderId, leaderAddress);
  reportAddresses(core);
}

/**
 * Returns the new address of this node if it has moved and is the only voter. A moved leader
 * otherwise waits for a peer to confirm its address, but the only voter may have no peer.
 */
export function soleVoterArrival({ id, named, configuration }: Core): Core["arrival"] {
  const address = configuration.voters.length === 1 ? named.get(id) : undefined;
  return address === undefined ? null : { nodeId: id, address };
}

/** Removes the address overrides and hints that a committed configuration has made redundant. */
export function pruneAddressOverrides({ named, hints, stayed, configuration }: Core): void {
  for (const [nodeId, address] of named) {
    if (configuration.addresses[nodeId] !== address) continue;
    named.delete(nodeId);
    stayed.delete(nodeId);
  }
  for (const [nodeId, address] of hints) {
    if (configuration.addresses[nodeId] === address) hints.delete(nodeId);
  }
}

/**
 * Returns the leader's id and committed address for a vote rejection, or an empty object if either
 * is unknown.
 */
export function leaderAddressOf(core: Core): { leaderId?: NodeId; leaderAddress?: string } {
  const { leaderId, configuration, configurationIndex, commitIndex, options } = core;
  if (options.address === undefined || leaderId === null) return {};
  const leaderAddress = configuration.addresses[leaderId];
  if (leaderAddress === undefined || configurationIndex > commitIndex) return {};
  return { leaderId, leaderAddress };
}

/** Returns the configuration that moves a member to `address`, or null if the move is invalid. */
export function configurationAfterMove(
  core: Core,
  nodeId: NodeId,
  address: string,
): Configuration | null {
  const { configuration } = core;
  const { voters, learners, addresses } = configuration;
  const before = addresses[nodeId] ?? "";
  const isTaken = Object.entries(addresses).some(
    ([other, taken]) => Number(other) !== nodeId && isSameAddress(address, taken),
  );
  if (isJoint(configuration) || !isMember(configuration, nodeId)) return null;
  if (isTaken || address === before) return null;
  const next = {
    voters,
    votersOutgoing: [],
    learners,
    addresses: { ...addresses, [nodeId]: address },
  };
  // An address change needs no joint configuration if the operator set the new address, if the
  // member keeps its old endpoints, or if the member is not a voter.
  const isNamed = core.named.get(nodeId) === address;
  if (isNamed || keepsEndpoints(before, address) || !isVoter(configuration, nodeId)) return next;
  // A leader cannot change its own address, because it would keep leading from an address at which
  // its peers no longer expect it.
  if (nodeId === core.id) return null;
  return { ...next, votersOutgoing: voters.filter((voter) => voter !== nodeId) };
}

/**
 * Returns the addresses in a node's configuration file that are newer than its log, and so override
 * it. Once the log has committed the file's address for a member, the log takes precedence for that
 * member from then on. The addresses of members that the log does not list yet cannot be compared
 * with it, so they are hints until the log confirms them.
 *
 * @param file the addresses in the node's configuration file
 * @param recovered the state recovered from storage
 * @param settled the members whose address the log has confirmed since the file last changed
 * @param hinted the members whose address was still a hint when the node last stopped
 */
export function addressOverridesOf(
  file: Addresses,
  recovered: RecoveredState,
  settled: NodeIds,
  hinted: NodeIds = [],
): {
  readonly namedAddresses: Addresses;
  readonly addressHints: Addresses;
  readonly settled: NodeIds;
} {
  const { commitIndex } = recovered.hardState;
  const entries = recovered.entries.filter(({ index }) => index <= commitIndex);
  const logged = loggedConfiguration(recovered)?.addresses;
  // On the first start the log has no cluster configuration, so the node's configuration file is
  // authoritative.
  const first = logged === undefined ? file : {};
  const committed = loggedConfiguration({ ...recovered, entries })?.addresses ?? first;
  const ids = Object.keys(file).map(Number);
  const confirmed = ids.filter((id) => settled.includes(id) || committed[id] === file[id]);
  const isLogged = (id: NodeId): boolean => (logged?.[id] ?? "") !== "";
  const select = (matches: (id: NodeId) => boolean): Addresses =>
    Object.fromEntries(ids.filter(matches).map((id) => [id, file[id]!]));
  return {
    namedAddresses: select((id) => isLogged(id) && !confirmed.includes(id)),
    addressHints: select(
      (id) => !isLogged(id) || (hinted.includes(id) && committed[id] !== file[id]),
    ),
    settled: confirmed,
  };
}

/**
 * Returns the `settled` and `hinted` members for the next call of `addressOverridesOf`, given the
 * overrides and hints that a running node still reports.
 */
export function settleAddresses(
  file: Addresses,
  { settled, hinted }: { readonly settled: NodeIds; readonly hinted: NodeIds },
  { namedAddresses = {}, addressHints = {} }: Pick<RaftStatus, "namedAddresses" | "addressHints">,
): { readonly settled: NodeIds; readonly hinted: NodeIds } {
  const isPending = (id: NodeId): boolean => namedAddresses[id] === file[id] || id in addressHints;
  const ids = Object.keys(file).map(Number);
  return {
    settled: ids.filter((id) => settled.includes(id) || !isPending(id)),
    hinted: hinted.filter(isPending),
  };
}

function recordLeaderAddress(core: Core, nodeId: NodeId, address: string): void {
  const { followed } = core;
  if (followed?.nodeId !== nodeId || followed.address !== address) {
    core.followed = { nodeId, address };
  }
}

function recordExpectedAddress(core: Core, from: NodeId, sender: Sender): void {
  const { targetAddress, misplaced } = sender;
  if (misplaced === true && targetAddress !== undefined) core.expectedAt.set(from, targetAddress);
  else if (core.expectedAt.size > 0) core.expectedAt.delete(from);
  // This node has moved, and the sender already reaches it at the new address.
  const own = core.named.get(core.id);
  if (own !== undefined && targetAddress === own) recordArrival(core, core.id, own);
}

function recordArrival(core: Core, nodeId: NodeId, address: string): void {
  if (core.role !== "leader" || core.configuration.addresses[nodeId] === address) return;
  core.arrival = { nodeId, address };
}

/**
 * Returns true if this node, as the leader, may change a member's address. The member must be
 * inactive and have a registered data directory, and a majority of the other voters must be active.
 */
function isEligibleForMove(core: Core, nodeId: NodeId): boolean {
  const { configuration, peers, now } = core;
  const isActive = (voter: NodeId): boolean => voter === core.id || peers.get(voter)!.isActive(now);
  if (core.role !== "leader" || configuration.identities?.directories[nodeId] === undefined) {
    return false;
  }
  const voters = configuration.voters.filter((voter) => voter !== nodeId);
  const others = { ...configuration, voters, votersOutgoing: [] };
  return !isActive(nodeId) && quorumValue(others, (voter) => Number(isActive(voter))) === 1;
}

/**
 * Emits a `configuration` effect so that the caller reconnects to the members' current addresses.
 */
function reportAddresses(core: Core): void {
  const { configuration, configurationIndex: index } = core;
  core.effects.push({ kind: "configuration", configuration, index });
}
