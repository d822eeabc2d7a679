/**
 * The present settings of speed, freeze, links, disks and clocks. Each node gets them on every
 * change, and when it starts or resumes, before it may send.
 */
import { ConnectError } from "@connectrpc/connect";
import {
  NO_CLOCK_FAULT,
  NO_DISK_FAULT,
  createLinkTable,
  validateAction,
  type Fault,
  type LinkView,
} from "@raftarium/faults";
import { linkToWire } from "@raftarium/protocol";
import { createConfigSync } from "./config-sync.ts";
import type { Connections } from "./connections.ts";
import type { NodeLink } from "./node-link.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import type { Attached, Processes } from "./processes.ts";
import { failed } from "../base/errors.ts";
import { createTimeSettings, type TimeOptions } from "./time-settings.ts";

/** Where all nodes start at once on a slow machine, the first answer takes its time. */
const FIRST_ANSWER_MS_MAX = 60_000;

export interface SettingsOptions extends TimeOptions {
  /** Others started the nodes: they hear nothing of us until something is set here. */
  readonly attached?: Pick<Attached, "requireControl">;
}

/** A change resolves once all running nodes have it. */
export function createSettings(
  supervisor: Pick<Processes, "view" | "views">,
  connections: Connections,
  options: SettingsOptions,
) {
  const { stream } = options;
  const nodeIds = () => supervisor.views().map(({ nodeId }) => nodeId);
  const links = createLinkTable(nodeIds);
  const machines = createMachines(supervisor, stream);
  const answered = new WeakSet<NodeLink>();
  const { isUsed, requireControl } = createControl(options, nodeIds);

  const configure = createConfigSync({
    linkTo: (nodeId) => (isUsed() ? connections.to(nodeId) : undefined),
    async send(nodeId, link) {
      const timing = time.timing();
      const wire = {
        speed: time.speed(),
        frozen: time.frozen(),
        ...(timing !== null && { timing }),
        links: links.links().flatMap((each) => (each.target === nodeId ? linkToWire(each) : [])),
        ...machines.of(nodeId),
      };
      const patience = answered.has(link) ? {} : { timeoutMs: FIRST_ANSWER_MS_MAX };
      await link.control.configure(wire, patience);
      answered.add(link);
    },
  });

  const configureAll = (...groups: readonly (readonly number[])[]) =>
    inTurn(groups, configure, connections);

  /**
   * All nodes at once, so that none seems silent to the others. With lease reads the leader's clock
   * must never be behind the others', or its lease would outlast their promises.
   */
  const { announce, ...time } = createTimeSettings(
    { ...options, requireControl },
    async (goesFaster) => {
      if (!options.leaseReads) return configureAll(nodeIds());
      const leaderId = connections.leaderId();
      const leader = nodeIds().filter((nodeId) => nodeId === leaderId);
      const others = nodeIds().filter((nodeId) => nodeId !== leaderId);
      await (goesFaster ? configureAll(leader, others) : configureAll(others, leader));
    },
  );

  const announceLinks = () => stream.emit(0, 1, { kind: "links-changed", links: links.links() });

  /** @param named must all be there. */
  async function changeLinks(named: readonly number[], change: () => void): Promise<void> {
    for (const nodeId of named) supervisor.view(nodeId);
    requireControl("change the network");
    change();
    announceLinks();
    await configureAll(nodeIds());
  }

  async function changeMachine(fault: MachineFault): Promise<void> {
    supervisor.view(fault.nodeId);
    validateAction(fault, nodeIds());
    requireControl(`change node ${fault.nodeId}'s ${fault.kind}`, [fault.nodeId]);
    machines.change(fault);
    await configureAll([fault.nodeId]);
  }

  return {
    ...time,
    /** Several at once; the others stay. */
    setLinks(some: readonly LinkView[]): Promise<void> {
      const named = some.flatMap(({ source, target }) => [source, target]);
      return changeLinks(named, () => links.setAll(some));
    },
    partition: (groups: readonly (readonly number[])[]) =>
      changeLinks(groups.flat(), () => links.partition(groups)),
    heal: () => changeLinks([], () => links.heal()),
    links: () => links.links(),
    /** Of one node's disk or clock. */
    changeMachine,
    /** Sends a node what holds now; resolves at once if it does not run. */
    configure,
    announce,
    /** A node's process ended, and its disk failure, if any, with it: the next one has a sound disk. */
    ended: machines.ended,
    /** The node was removed, and with it its links, disk and clock. */
    forget(nodeId: number): void {
      machines.forget(nodeId);
      links.prune();
      announceLinks();
    },
  };
}

/** One group after the other. A node that has ended gets its settings at its next start. */
async function inTurn(
  groups: readonly (readonly number[])[],
  configure: (nodeId: number) => Promise<void>,
  connections: Connections,
): Promise<void> {
  const unaware: string[] = [];
  const send = (nodeId: number) =>
    configure(nodeId).catch((error: unknown) => {
      if (connections.to(nodeId) === undefined) return;
      unaware.push(`node ${nodeId} (${ConnectError.from(error).message})`);
    });
  for (const group of groups) await Promise.all(group.map(send));
  if (unaware.length === 0) return;
  throw failed(`it is in force, but not yet known to ${unaware.join(", ")}; it will be sent again`);
}

/** Whether the nodes take settings from here, and have been given any. */
function createControl({ attached }: SettingsOptions, nodeIds: () => readonly number[]) {
  let isUsed = attached === undefined;
  return {
    isUsed: () => isUsed,
    /** Before anything changes. */
    requireControl: (what: string, some: readonly number[] = nodeIds()): void => {
      attached?.requireControl(what, some);
      isUsed = true;
    },
  };
}

type MachineFault = Extract<Fault, { readonly kind: "disk" | "clock" }>;

/** What is wrong with each node's disk and clock; sent whenever it changes. */
function createMachines(supervisor: Pick<Processes, "view">, stream: ObservationStream) {
  const sound = { disk: NO_DISK_FAULT, clockRate: NO_CLOCK_FAULT.rate };
  const machines = new Map<number, typeof sound>();
  const of = (nodeId: number) => machines.get(nodeId) ?? sound;
  function change(fault: MachineFault): void {
    const { nodeId } = fault;
    const before = of(nodeId);
    const { incarnation } = supervisor.view(nodeId);
    if (fault.kind === "disk") {
      const { disk } = fault;
      machines.set(nodeId, { ...before, disk });
      stream.emit(nodeId, incarnation, { kind: "disk-changed", disk });
    } else if (fault.clock.rate !== before.clockRate) {
      const { rate } = fault.clock;
      machines.set(nodeId, { ...before, clockRate: rate });
      stream.emit(nodeId, incarnation, { kind: "clock-changed", rate });
    }
  }

  return {
    of,
    change,
    ended: (nodeId: number): void => {
      const { disk } = of(nodeId);
      if (disk.fail) change({ kind: "disk", nodeId, disk: { ...disk, fail: false } });
    },
    forget: (nodeId: number) => void machines.delete(nodeId),
  };
}
