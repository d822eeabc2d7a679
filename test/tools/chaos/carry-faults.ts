/** The nemesis, which injects the planned faults into the cluster and ends them. */
import { setTimeout as pause } from "node:timers/promises";
import type { RaftClient } from "@raftarium/client";
import type { Network } from "../../e2e/network/network.ts";
import type { Machine } from "./machine.ts";
import { replaceMember } from "./members.ts";
import { describeFault, type ChaosFault, type Target } from "./plan.ts";

export interface FaultContext {
  readonly network: Network;
  readonly machines: readonly Machine[];
  /** A client that may use any node. */
  readonly client: RaftClient;
  /** Returns the number of writes acknowledged so far. */
  readonly writeCount: () => number;
  /** Records the start of a fault and returns a function that records its end. */
  readonly log: (label: string) => () => void;
  /** Returns true once the deadline for retries has passed. */
  readonly isOver: () => boolean;
}

export interface Begun {
  readonly label: string;
  end(): Promise<void>;
}

/** Injects a fault and resolves once it is active. Returns null if no host could be targeted. */
export async function beginFault(fault: ChaosFault, place: FaultContext): Promise<Begun | null> {
  const { network } = place;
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
      await network.lose(fault.percent);
      return { label, end: () => network.lose(0) };
    case "isolate": {
      const { host } = await machineFor(fault.target, place);
      await network.isolate(host.id);
      return { label: describeFault(fault, host.id), end: () => network.rejoin() };
    }
    case "full-disk": {
      const machine = await machineFor(fault.target, place);
      machine.fillDisk();
      const end = async (): Promise<void> => machine.emptyDisk();
      return { label: describeFault(fault, machine.host.id), end };
    }
    case "wipe-and-cut":
      return wipeAndCut(fault, place);
    case "kill":
    case "pause":
    case "replace":
    case "wipe":
      return hitProcess(fault, place);
  }
}

/**
 * The isolated hosts must miss this many acknowledged writes. `LAG_MS_MAX` bounds the wait in case
 * no write succeeds.
 */
const LAG_WRITES = 20;
const LAG_MS_MAX = 4000;
const LOOK_MS = 20;

async function wipeAndCut(
  { target, lagging }: Extract<ChaosFault, { kind: "wipe-and-cut" }>,
  place: FaultContext,
): Promise<Begun | null> {
  const { network, client, log, isOver } = place;
  const machine = take(target, place, "disk");
  if (machine === null) return null;
  const wipedId = machine.host.id;
  const behind = lagging.filter((id) => id !== wipedId);
  const others = network.hosts
    .map(({ id }) => id)
    .filter((id) => id !== wipedId && !behind.includes(id));
  const cut = { kind: "partition", sides: [behind, [wipedId, ...others]] } as const;
  const cutEnded = log(describeFault(cut));
  await network.partition(...cut.sides);
  const enough = place.writeCount() + LAG_WRITES;
  const untilMs = performance.now() + LAG_MS_MAX;
  while (place.writeCount() < enough && performance.now() < untilMs) await pause(LOOK_MS);
  cutEnded();
  await machine.kill();
  machine.wipe();
  await network.partition([wipedId], others);
  await network.rejoin([wipedId, ...behind]);
  machine.start();
  return {
    label: describeFault({ kind: "wipe-and-cut", target, lagging: behind }, wipedId),
    async end() {
      await network.rejoin();
      await replaceMember(machine, client, isOver);
      machine.taken = null;
    },
  };
}

/**
 * Reserves the given host, or the next one that no other fault has reserved. Returns null if there
 * is none. A majority of the members must keep their disks, because Raft guarantees nothing
 * otherwise.
 */
function take(
  hostId: number,
  { machines }: FaultContext,
  what: "process" | "disk",
): Machine | null {
  const wipedCount = machines.filter(({ taken }) => taken === "disk").length;
  if (what === "disk" && wipedCount + 1 > (machines.length - 1) / 2) return null;
  const inOrder = [...machines.slice(hostId - 1), ...machines.slice(0, hostId - 1)];
  const machine = inOrder.find(({ taken }) => taken === null) ?? null;
  if (machine !== null) machine.taken = what;
  return machine;
}

type ProcessFault = Extract<ChaosFault, { kind: "kill" | "pause" | "replace" | "wipe" }>;

async function hitProcess(fault: ProcessFault, place: FaultContext): Promise<Begun | null> {
  const { host } = await machineFor(fault.target, place);
  const wipes = fault.kind === "replace" || fault.kind === "wipe";
  const machine = take(host.id, place, wipes ? "disk" : "process");
  if (machine === null) return null;
  const undo = await harm(fault.kind, machine, place);
  return {
    label: describeFault(fault, machine.host.id),
    async end() {
      await undo();
      machine.taken = null;
    },
  };
}

/** Injects a process or disk fault and returns a function that ends it. */
async function harm(
  kind: ProcessFault["kind"],
  machine: Machine,
  { client, isOver }: FaultContext,
): Promise<() => Promise<void>> {
  switch (kind) {
    case "kill":
      await machine.kill();
      return async () => machine.start();
    case "pause":
      machine.pause();
      return async () => machine.resume();
    case "replace":
      await machine.kill();
      machine.wipe();
      return () => replaceMember(machine, client, isOver);
    case "wipe":
      await machine.kill();
      machine.wipe();
      machine.start();
      return () => replaceMember(machine, client, isOver);
  }
}

async function machineFor(target: Target, { machines, client }: FaultContext): Promise<Machine> {
  const leader = target === "leader" ? await client.findLeader({ timeoutMs: 500 }) : null;
  const found =
    target === "leader"
      ? machines.find(({ address }) => address === leader)
      : machines.find(({ host }) => host.id === target);
  // If there is no leader, target the first host.
  return found ?? (machines[0] as Machine);
}
