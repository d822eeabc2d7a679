/** Describes each kind of fault that a seed can enable, and how its action and targets are sampled. */
import { CUT, NO_LINK_FAULT } from "@raftarium/faults";
import type { Rng } from "@raftarium/sim-environment/base/rng";
import type { TrapTarget } from "@raftarium/sim-environment/environment/disk-trap";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import type { FaultKind } from "@raftarium/sim-environment/base/swarm-settings";
import { HOST_FAULT_KIND_DESCRIPTORS } from "@raftarium/sim-environment/base/host-faults";
import type { FaultTargets } from "../clients/operator.ts";
import type { FaultAction } from "../base/faults.ts";
import { chooseLostDirectory, chooseMove } from "./choose-identity-fault.ts";

const RESTART_US_MAX = 20_000;
/** Fraction of crashes before which the node ends its pending requests, as it does on SIGTERM. */
const SHUTDOWN_SHARE = 0.15;

type Pair = readonly [source: number, target: number];

/** The state of the cluster from which the targets of one fault are chosen. */
interface Candidates extends FaultTargets {
  readonly processes: readonly VirtualProcess[];
  readonly nodeIds: readonly number[];
  readonly leader: VirtualProcess | undefined;
  /** The leader's ID, or null if no leader is running. */
  readonly leaderId: number | null;
  readonly victimId: number | null;
  /** Returns the victim if there is one, and otherwise a random running node. */
  readonly anyId: () => number | null;
}

type FaultKindDescriptor = Readonly<
  {
    /** The name in reports, if it is not the kind. A kind keeps its wording because it is released. */
    name?: string;
    /** Returns the number of processes that one fault crashes. */
    crashCount?: (nodeCount: number) => number;
    /** True if the fault skews one node's clock, which makes lease reads unsafe. */
    breaksLeases?: boolean;
    /** True if an operator changes the membership as part of the fault. */
    needsOperator?: boolean;
  } &
    /** Samples an action that suits any running node. */
    (
      | { sample: (rng: Rng) => UntargetedAction }
      /** Chooses an action with its targets, or returns null if there are none. */
      | { choose: (candidates: Candidates, rng: Rng) => FaultAction | null }
    )
>;

export const FAULT_KIND_DESCRIPTORS: Readonly<Record<FaultKind, FaultKindDescriptor>> = {
  crash: {
    choose({ processes, anyId }, rng) {
      const crashedId = anyId();
      const victims = processes.filter(({ nodeId }) => nodeId === crashedId);
      return crash(victims, rng);
    },
    crashCount: () => 1,
  },
  "crash leader": {
    choose: ({ leader }, rng) => crash(leader === undefined ? [] : [leader], rng),
    crashCount: () => 1,
  },
  "crash followers": {
    choose: ({ leader, processes }, rng) =>
      crash(leader === undefined ? [] : processes.filter((one) => one !== leader), rng),
    crashCount: (nodeCount) => nodeCount - 1,
  },
  "crash all": {
    choose: ({ processes }, rng) => crash(processes, rng),
    crashCount: (nodeCount) => nodeCount,
  },
  pause: { sample: () => ({ kind: "pause" }) },
  "pause leader": { choose: ({ leaderId }) => onNode({ kind: "pause" }, leaderId) },
  partition: { choose: ({ nodeIds }, rng) => cut(partition(nodeIds, rng)) },
  "isolate leader": { choose: ({ leaderId, nodeIds }) => cut(isolate(leaderId, nodeIds)) },
  "isolate node": { choose: ({ anyId, nodeIds }) => cut(isolate(anyId(), nodeIds)) },
  ring: { name: "ring partition", choose: ({ nodeIds }, rng) => cut(ring(nodeIds, rng)) },
  bridge: { name: "bridge partition", choose: ({ nodeIds }, rng) => cut(bridge(nodeIds, rng)) },
  "one-way cut": { choose: ({ nodeIds }, rng) => cut(oneWay(nodeIds, rng)) },
  "partial cut": {
    choose({ nodeIds }, rng) {
      const rate = 0.1 + 0.6 * rng.fraction();
      return cut(pairs(nodeIds, nodeIds).filter(([from, to]) => from !== to && rng.happens(rate)));
    },
  },
  "slow link": { choose: ({ nodeIds }, rng) => slow(oneWay(nodeIds, rng), rng) },
  "leader hears late": {
    name: "delayed leader inbox",
    choose: ({ leaderId, nodeIds }, rng) =>
      leaderId === null ? null : slow(linksTo(leaderId, nodeIds), rng),
  },
  ...HOST_FAULT_KIND_DESCRIPTORS,
  "clock jump": {
    sample: (rng) => ({
      kind: "clock jump",
      ticks: (rng.happens(0.5) ? 1 : -1) * rng.integer(2, 60),
    }),
    breaksLeases: true,
  },
  "snapshot interrupted": interruption("snapshot interrupted"),
  "segment interrupted": interruption("segment interrupted"),
  "installation interrupted": interruption("installation interrupted"),
  "conflicting log": { choose: chooseConflictingLog },
  "bit rot": membershipFault("bit rot"),
  "second founder": { ...membershipFault("second founder"), name: "duplicate bootstrap" },
  "add member": membershipFault("add member"),
  "remove member": membershipFault("remove member"),
  "swap members": membershipFault("swap members"),
  "lost directory": { choose: chooseLostDirectory, needsOperator: true },
  copy: {
    name: "copied directory",
    choose: (targets, rng) => chooseMove("copy", targets, rng),
    needsOperator: true,
  },
  move: {
    name: "address change",
    choose: (targets, rng) => chooseMove("move", targets, rng),
    needsOperator: true,
  },
  campaign: { name: "forced election", choose: campaignAgainst },
  transfer: {
    name: "leadership transfer",
    choose: ({ leaderId, nodeIds }, rng) =>
      leaderId === null ? null : { kind: "transfer-leadership", nodeId: rng.pick(nodeIds) },
  },
  "late handover": { name: "delayed leadership transfer", choose: handOverLate },
};

/** Returns the name under which reports show this kind of fault, or any other counted event. */
export function faultName(kind: string): string {
  const descriptors: Partial<Record<string, FaultKindDescriptor>> = FAULT_KIND_DESCRIPTORS;
  return descriptors[kind]?.name ?? kind;
}

/**
 * Returns an action for the given kind of fault, or null if there is no suitable target.
 *
 * @param victimId the node that a fault of a single node should hit, or null to choose one.
 */
export function chooseFaultAction(
  kind: FaultKind,
  targets: FaultTargets,
  rng: Rng,
  victimId: number | null = null,
): FaultAction | null {
  const processes = targets.fleet.all.filter(({ retired }) => !retired);
  const nodeIds = processes.map(({ nodeId }) => nodeId);
  const leader = processes.find((process) => process.isLeader());
  const leaderId = leader?.health === "running" ? leader.nodeId : null;
  const anyId = (): number | null => {
    if (victimId !== null) return victimId;
    const running = processes.filter(({ health }) => health === "running");
    return running.length === 0 ? null : rng.pick(running).nodeId;
  };
  const descriptor = FAULT_KIND_DESCRIPTORS[kind];
  if ("sample" in descriptor) return onNode(descriptor.sample(rng), anyId());
  const candidates = { ...targets, processes, nodeIds, leader, leaderId, victimId, anyId };
  return descriptor.choose(candidates, rng);
}

/** A single-node action without its `nodeId`. */
type UntargetedAction<Action = FaultAction> = Action extends { readonly nodeId: number }
  ? Omit<Action, "nodeId">
  : never;

/** Applies an action to a node. Returns null if `nodeId` is null. */
function onNode(action: UntargetedAction, nodeId: number | null): FaultAction | null {
  return nodeId === null ? null : { nodeId, ...action };
}

function interruption(kind: `${TrapTarget} interrupted`): FaultKindDescriptor {
  return {
    sample: (rng) => ({ kind, step: rng.integer(0, 9), restartUs: rng.integer(0, RESTART_US_MAX) }),
    crashCount: () => 1,
  };
}

function membershipFault(kind: MembersKind): FaultKindDescriptor {
  return { choose: (targets, rng) => chooseMembers(kind, targets, rng), needsOperator: true };
}

/** Makes a node other than `victimId` campaign, which ends the victim's term. */
function campaignAgainst({ victimId, nodeIds }: Candidates, rng: Rng): FaultAction | null {
  const rivals = nodeIds.filter((nodeId) => nodeId !== victimId);
  return rivals.length === 0 ? null : { kind: "campaign", nodeId: rng.pick(rivals) };
}

function handOverLate({ leaderId, nodeIds, swarm }: Candidates, rng: Rng): FaultAction | null {
  const others = nodeIds.filter((nodeId) => nodeId !== leaderId);
  if (leaderId === null || others.length === 0) return null;
  const abortMs = Math.ceil((swarm.electionTicksMax * swarm.tickUs) / 1000);
  const [nodeId, delayMs] = [rng.pick(others), rng.integer(abortMs, 2 * abortMs)];
  const slow = { ...NO_LINK_FAULT, delayMs };
  const handover = {
    ...slow,
    source: leaderId,
    target: nodeId,
    messageKinds: ["transfer"],
  } as const;
  const afterwards = linksTo(leaderId, nodeIds).map((link) => ({ ...slow, ...ends(link) }));
  return { kind: "late handover", nodeId, handover: [handover], afterwards };
}

function chooseConflictingLog({ leader, nodeIds }: Candidates, rng: Rng): FaultAction | null {
  if (leader === undefined) return null;
  const { voters } = leader.configuration.configuration;
  if (voters.length < VOTERS_MIN) return null;
  const { nodeId } = leader;
  const writeCount = rng.integer(15, 30);
  const replicatedCount = rng.pick([0, 3]);
  return {
    kind: "conflicting log",
    nodeId,
    links: isolate(nodeId, nodeIds).map((pair) => ({ ...CUT, ...ends(pair) })),
    writeCount,
    replicatedCount,
    changeAt: rng.integer(replicatedCount, writeCount - 1),
    // Removing two voters needs joint consensus.
    leaving: rng.shuffled(voters).slice(0, rng.integer(1, 2)),
  };
}

function crash(victims: readonly VirtualProcess[], rng: Rng): FaultAction | null {
  const alive = victims.filter(({ health }) => health !== "crashed");
  if (alive.length === 0) return null;
  const restartUs = (): number => rng.integer(0, RESTART_US_MAX);
  return {
    kind: "crash",
    victims: alive.map(({ nodeId }) => ({ nodeId, restartUs: restartUs() })),
    ...(rng.happens(SHUTDOWN_SHARE) && { isShutdown: true }),
  };
}

function cut(pairs: readonly Pair[]): FaultAction | null {
  if (pairs.length === 0) return null;
  return { kind: "links", links: pairs.map((pair) => ({ ...CUT, ...ends(pair) })) };
}

function ends([source, target]: Pair) {
  return { source, target };
}

/** Splits the nodes into two sides. A quarter of the partitions block only one direction. */
function partition(nodeIds: readonly number[], rng: Rng): readonly Pair[] {
  if (nodeIds.length < 2) return [];
  const shuffled = rng.shuffled(nodeIds);
  const size = rng.integer(1, nodeIds.length - 1);
  const left = shuffled.slice(0, size);
  const right = shuffled.slice(size);
  const links = pairs(left, right);
  return rng.happens(0.25) ? links : [...links, ...pairs(right, left)];
}

function isolate(nodeId: number | null, nodeIds: readonly number[]): readonly Pair[] {
  if (nodeId === null) return [];
  const links = linksTo(nodeId, nodeIds);
  return [...links.map(([other]): Pair => [nodeId, other]), ...links];
}

function linksTo(nodeId: number, nodeIds: readonly number[]): readonly Pair[] {
  return pairs(
    nodeIds.filter((other) => other !== nodeId),
    [nodeId],
  );
}

/**
 * Connects each node only to its two neighbors. With five nodes, each reaches a different majority;
 * with three, no link is cut.
 */
function ring(nodeIds: readonly number[], rng: Rng): readonly Pair[] {
  const order = rng.shuffled(nodeIds);
  const count = order.length;
  return order.flatMap((source, at) =>
    order.flatMap((target, other): Pair[] => {
      const distance = (other - at + count) % count;
      return distance > 1 && distance < count - 1 ? [[source, target]] : [];
    }),
  );
}

/**
 * Splits the nodes into two halves that cannot reach each other. If the node count is odd, the
 * remaining node stays connected to both halves.
 */
function bridge(nodeIds: readonly number[], rng: Rng): readonly Pair[] {
  const order = rng.shuffled(nodeIds);
  const half = Math.floor(order.length / 2);
  const left = order.slice(0, half);
  const right = order.slice(half + (order.length % 2));
  return [...pairs(left, right), ...pairs(right, left)];
}

function oneWay(nodeIds: readonly number[], rng: Rng): readonly Pair[] {
  const [source, target] = rng.shuffled(nodeIds);
  return source === undefined || target === undefined ? [] : [[source, target]];
}

function slow(pairs: readonly Pair[], rng: Rng): FaultAction | null {
  if (pairs.length === 0) return null;
  const delayMs = rng.integer(1, rng.pick([50, 400, 2000]));
  return {
    kind: "links",
    links: pairs.map((pair) => ({ ...NO_LINK_FAULT, delayMs, ...ends(pair) })),
  };
}

function pairs(sources: readonly number[], targets: readonly number[]): Pair[] {
  const links: Pair[] = [];
  for (const source of sources) for (const target of targets) links.push([source, target]);
  return links;
}

type MembersKind = Extract<
  FaultKind,
  "bit rot" | "second founder" | "add member" | "remove member" | "swap members"
>;

/** Clusters of this size or smaller are not shrunk by removing a member. */
const VOTERS_MIN = 3;
const VOTERS_MAX = 9;

/**
 * Chooses a membership or data loss fault that the cluster can survive. Returns null while a change
 * is in progress or a voter is unusable, because a lost disk already counts as a failure.
 */
function chooseMembers(kind: MembersKind, targets: FaultTargets, rng: Rng): FaultAction | null {
  const { fleet, operator } = targets;
  const { nextId } = fleet;
  if (operator.busy) return null;
  let newest = fleet.all[0]!.configuration;
  for (const { configuration } of fleet.all) {
    if (configuration.index > newest.index) newest = configuration;
  }
  const { voters, votersOutgoing } = newest.configuration;
  const isHealthy = votersOutgoing.length === 0 && voters.every((nodeId) => fleet.isUsable(nodeId));
  if (!isHealthy) return null;
  switch (kind) {
    case "bit rot": {
      if (voters.length < VOTERS_MIN || nextId === null) return null;
      const nodeId = rng.pick(voters);
      const place = rng.fraction();
      return { kind, nodeId, place, bit: rng.integer(0, 7), newId: nextId };
    }
    case "second founder":
      return nextId === null ? null : { kind, nodeId: nextId };
    case "add member":
      if (voters.length >= VOTERS_MAX || nextId === null) return null;
      return { kind: "members", joining: [nextId], leaving: [], atOnce: rng.happens(0.2) };
    case "remove member": {
      if (voters.length <= VOTERS_MIN) return null;
      const leaving = [rng.pick(voters)];
      return { kind: "members", joining: [], leaving, atOnce: rng.happens(0.2) };
    }
    case "swap members": {
      if (voters.length < VOTERS_MIN || nextId === null) return null;
      const count = rng.integer(1, 2);
      const leaving = rng.shuffled(voters).slice(0, count);
      const joining = leaving.map((_, at) => nextId + at);
      return { kind: "members", joining, leaving, atOnce: rng.happens(0.7) };
    }
  }
}
