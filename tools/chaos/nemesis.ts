/** The nemesis, which injects the planned faults into the cluster and ends them. */
import { setTimeout as pause } from "node:timers/promises";
import type { RaftClient } from "@raftarium/client";
import type { Network } from "../../test/e2e/network/network.ts";
import type { ChaosNode } from "./node.ts";
import { replaceMember } from "./replace-member.ts";
import { describeFault, type ChaosFault, type FaultTarget } from "./plan.ts";

export interface FaultContext {
  readonly network: Network;
  readonly nodes: readonly ChaosNode[];
  /** A client that may use any node. */
  readonly client: RaftClient;
  /** Returns the number of writes acknowledged so far. */
  readonly writeCount: () => number;
  /** Records the start of a fault and returns a function that records its end. */
  readonly recordFault: (label: string) => () => void;
  /** Returns true once the deadline for retries has passed. */
  readonly isOver: () => boolean;
}

export interface ActiveFault {
  readonly label: string;
  end(): Promise<void>;
}

/** Injects a fault and resolves once it is active. Returns null if no host could be targeted. */
export async function injectFault(
  fault: ChaosFault,
  context: FaultContext,
): Promise<ActiveFault | null> {
  const { network } = context;
  const label = describeFault(fault);
  switch (fault.kind) {
    case "partition":
    case "bridge":
      await network.partition(...fault.sides);
      return { label, end: () => network.rejoin() };
    case "one-way":
      await network.cutOneWay(fault.sources, fault.targets);
      return { label, end: () => network.rejoin() };
    case "loss":
      await network.setPacketLoss(fault.percent);
      return { label, end: () => network.setPacketLoss(0) };
    case "isolate": {
      const { host } = await resolveTarget(fault.target, context);
      await network.isolate(host.id);
      return { label: describeFault(fault, host.id), end: () => network.rejoin() };
    }
    case "full-disk": {
      const node = await resolveTarget(fault.target, context);
      node.fillDisk();
      const end = async (): Promise<void> => node.freeDisk();
      return { label: describeFault(fault, node.host.id), end };
    }
    case "wipe-and-cut":
      return wipeAndCut(fault, context);
    case "kill":
    case "pause":
    case "replace":
    case "wipe":
      return injectProcessFault(fault, context);
  }
}

/**
 * The number of acknowledged writes that the isolated hosts must miss. `LAG_MS_MAX` limits the wait
 * in case no write succeeds.
 */
const LAG_WRITES = 20;
const LAG_MS_MAX = 4000;
const POLL_INTERVAL_MS = 20;

async function wipeAndCut(
  { target, lagging }: Extract<ChaosFault, { kind: "wipe-and-cut" }>,
  context: FaultContext,
): Promise<ActiveFault | null> {
  const { network, client, recordFault, isOver } = context;
  const node = reserveHost(target, context, "disk");
  if (node === null) return null;
  const wipedId = node.host.id;
  const behind = lagging.filter((id) => id !== wipedId);
  const others = network.hosts
    .map(({ id }) => id)
    .filter((id) => id !== wipedId && !behind.includes(id));
  const cut = { kind: "partition", sides: [behind, [wipedId, ...others]] } as const;
  const cutEnded = recordFault(describeFault(cut));
  await network.partition(...cut.sides);
  const enough = context.writeCount() + LAG_WRITES;
  const untilMs = performance.now() + LAG_MS_MAX;
  while (context.writeCount() < enough && performance.now() < untilMs)
    await pause(POLL_INTERVAL_MS);
  cutEnded();
  await node.kill();
  node.wipe();
  await network.partition([wipedId], others);
  await network.rejoin([wipedId, ...behind]);
  node.start();
  return {
    label: describeFault({ kind: "wipe-and-cut", target, lagging: behind }, wipedId),
    async end() {
      await network.rejoin();
      await replaceMember(node, client, isOver);
      node.reserved = null;
    },
  };
}

/**
 * Reserves a host for a fault: the given host, or the next one that no other fault has reserved.
 * Returns null if there is none. A majority of the members must keep their disks, because Raft
 * guarantees nothing otherwise.
 */
function reserveHost(
  hostId: number,
  { nodes }: FaultContext,
  resource: "process" | "disk",
): ChaosNode | null {
  const wipedCount = nodes.filter(({ reserved }) => reserved === "disk").length;
  if (resource === "disk" && wipedCount + 1 > (nodes.length - 1) / 2) return null;
  const inOrder = [...nodes.slice(hostId - 1), ...nodes.slice(0, hostId - 1)];
  const node = inOrder.find(({ reserved }) => reserved === null) ?? null;
  if (node !== null) node.reserved = resource;
  return node;
}

type ProcessFault = Extract<ChaosFault, { kind: "kill" | "pause" | "replace" | "wipe" }>;

async function injectProcessFault(
  fault: ProcessFault,
  context: FaultContext,
): Promise<ActiveFault | null> {
  const { host } = await resolveTarget(fault.target, context);
  const wipes = fault.kind === "replace" || fault.kind === "wipe";
  const node = reserveHost(host.id, context, wipes ? "disk" : "process");
  if (node === null) return null;
  const undo = await applyProcessFault(fault.kind, node, context);
  return {
    label: describeFault(fault, node.host.id),
    async end() {
      await undo();
      node.reserved = null;
    },
  };
}

/** Injects a process or disk fault and returns a function that ends it. */
async function applyProcessFault(
  kind: ProcessFault["kind"],
  node: ChaosNode,
  { client, isOver }: FaultContext,
): Promise<() => Promise<void>> {
  switch (kind) {
    case "kill":
      await node.kill();
      return async () => node.start();
    case "pause":
      node.pause();
      return async () => node.resume();
    case "replace":
      await node.kill();
      node.wipe();
      return () => replaceMember(node, client, isOver);
    case "wipe":
      await node.kill();
      node.wipe();
      node.start();
      return () => replaceMember(node, client, isOver);
  }
}

async function resolveTarget(
  target: FaultTarget,
  { nodes, client }: FaultContext,
): Promise<ChaosNode> {
  const leader = target === "leader" ? await client.findLeader({ timeoutMs: 500 }) : null;
  const found =
    target === "leader"
      ? nodes.find(({ address }) => address === leader)
      : nodes.find(({ host }) => host.id === target);
  // If there is no leader, target the first host.
  return found ?? (nodes[0] as ChaosNode);
}
