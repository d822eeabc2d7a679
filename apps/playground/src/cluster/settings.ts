/**
 * Holds the current speed, freeze state, sites, and link, disk, clock and client faults. Each node receives them
 * on every change, and before it may send messages after starting or resuming.
 */
import { isDeepStrictEqual } from "node:util";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  SiteTable,
  type ActionOf,
  createHostFaultTable,
  type HostFaultAction,
  createLinkTable,
  validateAction,
  type LinkView,
} from "@raftarium/faults";
import { NO_HOST_FAULTS } from "@raftarium/observer";
import { clientSettingsToWire, linkToWire, sitesToWire } from "@raftarium/protocol";
import { createClientSettings } from "./client-settings.ts";
import { createConfigSync } from "./config-sync.ts";
import type { NodeConnections } from "./connections.ts";
import type { NodeLink } from "./node-link.ts";
import type { AttachedHooks, ProcessController } from "./processes.ts";
import { sleep } from "../base/clock.ts";
import { failedPrecondition, unavailable } from "../base/errors.ts";
import { createTimeSettings, type TimeOptions } from "./time-settings.ts";

/**
 * The timeout of a node's first Configure call, which can be slow when all nodes start at once on a
 * slow host.
 */
const FIRST_CONFIGURE_MS_MAX = 60_000;
const EXIT_REPORT_MS_MAX = 2_000;
const EXIT_POLL_MS = 20;
const ATTACHED_SITES_REFUSAL =
  "cannot place the nodes in sites: expected the playground's own nodes, found attached ones, " +
  "whose network has its own latency; try the layout with `raftarium start`";

export interface ClusterSettingsOptions extends TimeOptions {
  /** Set for attached nodes, which receive no settings until the user first changes one. */
  readonly attached?: Pick<AttachedHooks, "requireControl" | "refusesControl" | "expireSettings">;
  readonly report: (text: string) => void;
}

/** Creates the cluster's settings. Each change resolves once all running nodes have received it. */
export function createClusterSettings(
  supervisor: Pick<ProcessController, "view" | "views">,
  connections: NodeConnections,
  options: ClusterSettingsOptions,
) {
  const { stream } = options;
  const parts = { ...options, isAttached: options.attached !== undefined };
  const nodeIds = () => supervisor.views().map(({ nodeId }) => nodeId);
  const sites = new SiteTable((change) => stream.emit(0, 1, change));
  const links = createLinkTable(nodeIds, () => sites.placement);
  const sitesField = () => sites.placement && { sites: sitesToWire(sites.placement) };
  const hostFaults = createHostFaultTable(({ nodeId }, change) =>
    stream.emit(nodeId, supervisor.view(nodeId).incarnation, change),
  );
  const { takesSettings, requireControl } = createControl(options, nodeIds);

  const configure = createConfigSync({
    linkTo: (nodeId) => (takesSettings(nodeId) ? connections.to(nodeId) : undefined),
    send(nodeId, link): Promise<void> {
      options.attached?.expireSettings();
      const timing = time.timingFor(nodeId);
      return sendSettings(link, {
        speed: time.speed(),
        frozen: time.frozen(),
        ...(timing !== null && { timing }),
        links: links.links().flatMap((each) => (each.target === nodeId ? linkToWire(each) : [])),
        extraDelayMs: time.extraDelayMs(),
        ...sitesField(),
        ...hostFaults.of(nodeId),
        clients: clients.faults().map(clientSettingsToWire),
      });
    },
  });

  const configureAll = (...groups: readonly (readonly number[])[]) =>
    configureInOrder(groups, configure, connections);
  const clients = createClientSettings({ ...parts, connections, nodeIds, configureAll });

  /**
   * Changes to the time settings go to all nodes at once, so that no node appears unresponsive to
   * the others. With lease reads, they are ordered so that the leader's clock never falls behind.
   * Otherwise its lease would outlast the period in which followers withhold their votes.
   */
  const { announce, resetTime, ...time } = createTimeSettings(
    { ...parts, requireControl },
    async (goesFaster) => {
      if (!options.leaseReads) return configureAll(nodeIds());
      const leaderId = connections.leaderId();
      const leader = nodeIds().filter((nodeId) => nodeId === leaderId);
      const others = nodeIds().filter((nodeId) => nodeId !== leaderId);
      await (goesFaster ? configureAll(leader, others) : configureAll(others, leader));
    },
  );

  const announceLinks = () => stream.emit(0, 1, { kind: "links-changed", links: links.links() });

  /**
   * Applies a link change and sends it to all nodes. Throws if a node in `affectedIds` is unknown.
   */
  async function changeLinks(affectedIds: readonly number[], change: () => void): Promise<void> {
    for (const nodeId of affectedIds) supervisor.view(nodeId);
    requireControl("change the network");
    change();
    announceLinks();
    await configureAll(nodeIds());
  }

  async function setHostFault(fault: HostFaultAction): Promise<void> {
    supervisor.view(fault.nodeId);
    validateAction(fault, nodeIds());
    requireControl(`change node ${fault.nodeId}'s ${fault.kind}`, [fault.nodeId]);
    hostFaults.set(fault);
    await configureAll([fault.nodeId]);
  }

  return {
    ...time,
    /** Throws if the nodes are attached and do not allow remote control. */
    requireControl: (operation: string) => requireConsent(options, supervisor.views(), operation),
    /** Sets the faults of the given links, and leaves the other links unchanged. */
    setLinks(some: readonly LinkView[]): Promise<void> {
      const named = some.flatMap(({ source, target }) => [source, target]);
      return changeLinks(named, () => links.setAll(some));
    },
    partition: (groups: readonly (readonly number[])[]) =>
      changeLinks(groups.flat(), () => links.partition(groups)),
    /** Ends the faults of all links and clients. */
    heal: () => changeLinks([], () => [links, clients].forEach((faults) => faults.heal())),
    ...clients.actions,
    links: () => links.links(),
    async setSites(action: ActionOf<"sites">): Promise<void> {
      if (parts.isAttached) throw failedPrecondition(ATTACHED_SITES_REFUSAL);
      validateAction(action, nodeIds());
      sites.set(action);
      links.sitesChanged();
      await configureAll(nodeIds());
    },
    /** Returns the `sites` field of a protobuf message, or undefined without sites. */
    sitesField,
    setHostFault,
    /** Clears all faults and time settings, without sending them. Returns true if there were any. */
    clearFaults(): boolean {
      const hadLinkFaults = links.links().length > 0;
      links.heal();
      if (hadLinkFaults) announceLinks();
      return [hadLinkFaults, clearHostFaults(hostFaults, nodeIds()), resetTime()].includes(true);
    },
    /** Sends the current settings to a node. Resolves immediately if the node is not running. */
    configure,
    announce,
    /**
     * Clears a node's injected write failure when its process exits, so that the next incarnation
     * can start.
     */
    ended: hostFaults.processEnded,
    /** Places a new node in a site, and gives its links the faults that they inherit. */
    join: (nodeId: number): Promise<void> =>
      changeLinks([], () => [sites, links].forEach((table) => table.join(nodeId))),
    /** Drops the site and the link and host faults of a removed node. */
    forget(nodeId: number): void {
      hostFaults.forget(nodeId);
      sites.forget(nodeId);
      links.prune();
      announceLinks();
    },
  };
}

/** Clears the nodes' disk and clock faults. Returns true if there were any. */
function clearHostFaults(
  table: ReturnType<typeof createHostFaultTable>,
  nodeIds: readonly number[],
): boolean {
  const faulty = nodeIds.filter((nodeId) => !isDeepStrictEqual(table.of(nodeId), NO_HOST_FAULTS));
  for (const nodeId of faulty) table.setAll(nodeId, NO_HOST_FAULTS);
  return faulty.length > 0;
}

const configuredLinks = new WeakSet<NodeLink>();

async function sendSettings(
  link: NodeLink,
  wire: Parameters<NodeLink["control"]["configure"]>[0],
): Promise<void> {
  const callOptions = configuredLinks.has(link) ? {} : { timeoutMs: FIRST_CONFIGURE_MS_MAX };
  await link.control.configure(wire, callOptions);
  configuredLinks.add(link);
}

/**
 * Sends the settings to one group of nodes after another. A stopped node gets them at its next
 * start.
 */
async function configureInOrder(
  groups: readonly (readonly number[])[],
  configure: (nodeId: number) => Promise<void>,
  connections: NodeConnections,
): Promise<void> {
  const failures: string[] = [];
  const send = (nodeId: number) =>
    configure(nodeId).catch(async (error: unknown) => {
      if (await hasExited(nodeId, error, connections)) return;
      failures.push(`node ${nodeId} (${ConnectError.from(error).message})`);
    });
  for (const group of groups) await Promise.all(group.map(send));
  if (failures.length === 0) return;
  throw unavailable(
    `the change was made but has not reached ${failures.join(", ")} yet; it will be resent`,
  );
}

/**
 * Returns true if a call failed because the node has exited, as it does on an injected disk failure.
 * The connection breaks before the exit is reported, so this waits briefly for that report.
 */
async function hasExited(
  nodeId: number,
  error: unknown,
  connections: NodeConnections,
): Promise<boolean> {
  const isTimeout = ConnectError.from(error).code === Code.DeadlineExceeded;
  const deadlineMs = performance.now() + (isTimeout ? 0 : EXIT_REPORT_MS_MAX);
  while (connections.to(nodeId) !== undefined) {
    if (performance.now() >= deadlineMs) return false;
    await sleep(EXIT_POLL_MS);
  }
  return true;
}

/**
 * Tracks whether settings are sent to the nodes. For attached nodes, sending starts with the first
 * change, and skips a node that joins later without allowing remote control.
 */
function createControl({ attached }: ClusterSettingsOptions, nodeIds: () => readonly number[]) {
  let isUsed = attached === undefined;
  return {
    takesSettings: (nodeId: number): boolean => isUsed && attached?.refusesControl(nodeId) !== true,
    /** Throws unless the nodes allow remote control. Must be called before any setting changes. */
    requireControl: (operation: string, some: readonly number[] = nodeIds()): void => {
      attached?.expireSettings();
      attached?.requireControl(operation, some);
      isUsed = true;
    },
  };
}

/** Only running nodes can allow an operation, which then also reaches the others when they return. */
function requireConsent(
  { attached }: ClusterSettingsOptions,
  views: ReturnType<ProcessController["views"]>,
  operation: string,
): void {
  const runningIds = views.filter(({ health }) => health === "running").map(({ nodeId }) => nodeId);
  if (attached !== undefined && runningIds.length === 0)
    throw failedPrecondition(`cannot ${operation}: no node is running that could allow it`);
  attached?.requireControl(operation, runningIds);
}
