/** The cluster as the playground runs it: its processes, and what can be asked of them. */
import { endedTermOf } from "@raftarium/observer";
import { createSupervisor, type NodeSpec, type ProcessView } from "@raftarium/supervisor";
import { createConnections } from "./connections.ts";
import type { Attached } from "./processes.ts";
import { asked, notNow } from "../base/errors.ts";
import { createSettings } from "./settings.ts";
import { createStepping } from "./stepping.ts";
import type { TimeOptions } from "./time-settings.ts";

export interface ClusterOptions extends TimeOptions {
  readonly nodes: readonly NodeSpec[];
  /** The node that has a known bug. */
  readonly buggy?: { readonly nodeId: number; readonly bug: string } | undefined;
  /** Others started the nodes. Left out: we do. */
  readonly attached?: Attached;
}

export type Cluster = ReturnType<typeof createCluster>;

/** What names a node throws, or rejects, if there is no such node. */
export function createCluster(options: ClusterOptions) {
  const { nodes, stream, buggy, attached } = options;
  const supervisor = attached?.processes(onChange) ?? createSupervisor({ onChange });
  // A node that noticed a pause waits for its settings.
  const connections = createConnections(supervisor, stream, settle, attached?.wayTo);
  const settings = createSettings(supervisor, connections, options);
  for (const spec of nodes) supervisor.add(spec);

  function settle(nodeId: number): void {
    settings.configure(nodeId).catch(() => {});
  }

  function onChange({ nodeId, incarnation, ...process }: ProcessView): void {
    const { health, pid } = process;
    if (health !== "running" && health !== "paused") connections.close(nodeId);
    // The process was resumed, by us (then this call is shared) or by somebody else.
    else if (health === "running") settle(nodeId);
    stream.setSilent(nodeId, health !== "running");
    if (pid === 0) settings.ended(nodeId);
    const bug = nodeId === buggy?.nodeId ? { bug: buggy.bug } : {};
    stream.emit(nodeId, incarnation, { kind: "health-changed", ...process, ...bug });
  }

  async function restart(nodeId: number): Promise<void> {
    await supervisor.start(nodeId);
    if (supervisor.view(nodeId).health !== "running") return;
    connections.open(nodeId);
    await asked(nodeId, "take its configuration", settings.configure(nodeId));
  }

  async function resume(nodeId: number): Promise<void> {
    await supervisor.resume(nodeId);
    await asked(nodeId, "take its configuration after a pause", settings.configure(nodeId));
  }

  return {
    ...settings,
    /** A process that others started listens. */
    connect: (nodeId: number) => connections.open(nodeId),
    /** It may have forgotten what was set here, or is about to. */
    renew: settle,
    route: connections.route,
    leader: connections.leader,
    setLeaving: connections.setLeaving,
    ...createStepping({ connections, stream, isFrozen: settings.frozen }),
    /** Starts all nodes. Rejects if one of them can't be started. */
    async start(): Promise<void> {
      settings.announce();
      await Promise.all(nodes.map(({ nodeId }) => restart(nodeId)));
    },
    crash: (nodeId: number) => supervisor.crash(nodeId),
    restart,
    pause: async (nodeId: number) => supervisor.pause(nodeId),
    resume,
    stop: async (nodeId: number): Promise<void> => {
      if (supervisor.view(nodeId).health === "paused") await resume(nodeId);
      connections.setLeaving(nodeId, true);
      await supervisor.stop(nodeId).finally(() => connections.setLeaving(nodeId, false));
    },
    /** Lets its election timer end now. */
    campaign: async (nodeId: number): Promise<void> => {
      const { control } = connections.require(nodeId, "time out");
      attached?.requireControl(`time out node ${nodeId}`, [nodeId]);
      const endedTerm = endedTermOf(stream.view().nodes);
      const request = endedTerm === null ? {} : { endedTerm: BigInt(endedTerm) };
      await asked(nodeId, "campaign", control.campaign(request));
    },
    transferLeadership: async (nodeId: number): Promise<void> => {
      connections.require(nodeId, "hand leadership to");
      const leaderId = connections.leaderId();
      const refusal = (reason: string) =>
        notNow(`cannot hand leadership to node ${nodeId}: ${reason}`);
      if (leaderId === undefined) throw refusal("expected a leader that could, but there is none");
      if (leaderId === nodeId) throw refusal("it is the leader already");
      attached?.requireControl(`hand leadership to node ${nodeId}`, [leaderId]);
      const { control } = connections.require(leaderId, "ask");
      const handedOver = control.transferLeadership({ nodeId: BigInt(nodeId) });
      await asked(leaderId, "hand leadership over", handedOver);
    },
    /** Makes a node known; `restart` starts it. */
    add: (spec: NodeSpec) => supervisor.add(spec),
    /** Ends a node's process and forgets the node. */
    async remove(nodeId: number): Promise<void> {
      const { health, incarnation } = supervisor.view(nodeId);
      if (health === "running") await supervisor.stop(nodeId);
      else if (health === "paused" || health === "starting") await supervisor.crash(nodeId);
      supervisor.remove(nodeId);
      connections.close(nodeId);
      settings.forget(nodeId);
      stream.emit(nodeId, incarnation, { kind: "node-removed" });
    },
    process: (nodeId: number) => supervisor.view(nodeId),
    processes: () => supervisor.views(),
    async close(): Promise<void> {
      for (const { nodeId } of supervisor.views()) connections.close(nodeId);
      await supervisor.close();
    },
  };
}
