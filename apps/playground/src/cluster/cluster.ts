/**
 * The playground's control plane for a cluster: node processes, connections, faults and stepping.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { endedTermOf } from "@raftarium/observer";
import {
  createSupervisor,
  START_MS_MAX,
  type NodeSpec,
  type ProcessView,
} from "@raftarium/supervisor";
import { createNodeConnections, type NodeConnections } from "./connections.ts";
import type { AttachedHooks, ProcessController } from "./processes.ts";
import { awaitNodeCall, failedPrecondition } from "../base/errors.ts";
import { monitorResponsiveness } from "./responsiveness.ts";
import { createClusterSettings } from "./settings.ts";
import { createStepping } from "./stepping.ts";
import { createStoreActions } from "./store-actions.ts";
import type { TimeOptions } from "./time-settings.ts";

export interface ClusterOptions extends TimeOptions {
  readonly nodes: readonly NodeSpec[];
  readonly report: (text: string) => void;
  /** Called at each change of a process. Returns its known bug or `EDITED`, if it has either. */
  readonly bugOf?: (process: ProcessView) => string | undefined;
  /** Set if the nodes are attached. By default the playground starts them itself. */
  readonly attached?: AttachedHooks;
  /** True if the playground outlives its terminal. */
  readonly keepRunning?: boolean;
  /** True if no browser competes with the nodes for the CPU. */
  readonly isUnattended?: boolean | undefined;
}

/**
 * The nodes get a lower CPU priority than the browser, so that the web UI stays smooth under load.
 * The difference is small, because a starved node misses heartbeats and starts elections.
 */
const NODE_NICENESS = 5;

const UNMANAGED_PROCESS = {
  health: "silent",
  pid: 0,
  incarnation: 0,
  cause: "the playground did not start this member",
  lastWords: "",
} as const;

/** Adds the members whose processes the playground did not start, and can neither see nor signal. */
function createMemberTable(supervisor: Pick<ProcessController, "view" | "views">) {
  const unmanaged = new Map<number, ProcessView>();
  return {
    unmanaged,
    view: (nodeId: number) => unmanaged.get(nodeId) ?? supervisor.view(nodeId),
    views: () => [...supervisor.views(), ...unmanaged.values()],
  };
}

function superviseNodes(
  { keepRunning, isUnattended }: ClusterOptions,
  onChange: (view: ProcessView) => void,
) {
  // Linux divides CPU time by session, so niceness works there only if the nodes share this
  // session. With `keepRunning` they must not, because they would exit when the terminal closes.
  const sharesSession = process.platform === "linux" && keepRunning !== true;
  const niceness = isUnattended === true ? 0 : NODE_NICENESS;
  return createSupervisor({ onChange, niceness, sharesSession });
}

function reportHealth(
  { stream, bugOf }: Pick<ClusterOptions, "stream" | "bugOf">,
  view: ProcessView,
): void {
  const { nodeId, incarnation, ...process } = view;
  const bug = bugOf?.(view);
  stream.setSilent(nodeId, process.health !== "running");
  stream.emit(nodeId, incarnation, { kind: "health-changed", ...process, ...(bug && { bug }) });
}

/** Repeats a call that times out, as the first call to a new process does on a busy host. */
async function retryTimeouts(call: () => Promise<void>, retryMs: number): Promise<void> {
  const deadlineMs = performance.now() + retryMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      const isTimeout = ConnectError.from(error).code === Code.DeadlineExceeded;
      if (!isTimeout || performance.now() > deadlineMs) throw error;
    }
  }
}

export type ClusterController = ReturnType<typeof createClusterController>;

/**
 * Creates the cluster controller. Every method that takes a node id throws or rejects if the node
 * is unknown.
 */
export function createClusterController(options: ClusterOptions) {
  const { nodes, stream, attached } = options;
  const supervisor = attached?.processes(onChange) ?? superviseNodes(options, onChange);
  // A resumed node reports its full state and then waits for its settings, so send them again.
  const connections = createNodeConnections(
    supervisor,
    stream,
    sendSettings,
    attached?.linkOptionsOf,
  );
  const members = createMemberTable(supervisor);
  const { unmanaged } = members;
  const settings = createClusterSettings(members, connections, options);
  for (const spec of nodes) supervisor.add(spec);
  // Attached nodes have their own monitor, and a drill reports only the faults that it injects.
  const stopMonitoring =
    attached !== undefined || options.isUnattended === true
      ? undefined
      : monitorResponsiveness(
          () => supervisor.views(),
          (nodeId) => connections.to(nodeId)?.ping(),
          (process) => reportHealth(options, process),
        );

  function sendSettings(nodeId: number): void {
    settings.configure(nodeId).catch(() => {});
  }

  function onChange(process: ProcessView): void {
    const { nodeId, health, pid } = process;
    if (health !== "running" && health !== "paused") connections.close(nodeId);
    // Send the settings, because the process may have been resumed externally. If `resume` resumed
    // it instead, the two sends are coalesced into one Configure call.
    else if (health === "running") sendSettings(nodeId);
    reportHealth(options, process);
    // The exit is reported first, so that the end of its faults does not look like a repair.
    if (pid === 0) settings.ended(nodeId);
  }

  async function restart(nodeId: number): Promise<void> {
    await supervisor.start(nodeId);
    if (supervisor.view(nodeId).health !== "running") return;
    connections.open(nodeId);
    const configured = retryTimeouts(() => settings.configure(nodeId), attached ? 0 : START_MS_MAX);
    await awaitNodeCall(nodeId, "apply its settings", configured);
  }

  async function resume(nodeId: number): Promise<void> {
    await supervisor.resume(nodeId);
    await awaitNodeCall(nodeId, "apply its settings after a pause", settings.configure(nodeId));
  }

  return {
    ...settings,
    /** Opens a connection to an attached node that is listening. */
    connect: (nodeId: number) => connections.open(nodeId),
    /** Resends the settings to an attached node, on which they expire unless renewed. */
    renew: sendSettings,
    route: connections.route,
    reportCanceled: (requestId: string) =>
      stream.emit(0, 1, { kind: "request-canceled", requestId }),
    isEmpty: connections.isEmpty,
    leader: connections.leader,
    setLeaving: connections.setDraining,
    ...createStoreActions(connections),
    ...createStepping({ connections, stream, isFrozen: settings.frozen }),
    /** Starts all nodes. Rejects if any of them fails to start. */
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
      connections.setDraining(nodeId, true);
      await supervisor.stop(nodeId).finally(() => connections.setDraining(nodeId, false));
    },
    ...createRaftActions(connections, options),
    expireTokens: () => expireTokens(connections, supervisor.views()),
    /** Registers a node without starting it. `restart` starts it. */
    add(spec: NodeSpec): void {
      supervisor.add(spec);
      // Settings that do not reach a node are resent.
      settings.join(spec.nodeId).catch(() => {});
    },
    /** Stops a node's process and unregisters the node. */
    async remove(nodeId: number): Promise<void> {
      const { health, incarnation } = members.view(nodeId);
      if (health === "running") await supervisor.stop(nodeId);
      else if (health === "paused" || health === "starting") await supervisor.crash(nodeId);
      if (!unmanaged.delete(nodeId)) supervisor.remove(nodeId);
      connections.close(nodeId);
      stream.emit(nodeId, incarnation, { kind: "node-removed" });
      settings.forget(nodeId);
    },
    addUnmanaged(nodeId: number, address: string): void {
      const view = { nodeId, address, ...UNMANAGED_PROCESS };
      unmanaged.set(nodeId, view);
      reportHealth({ stream }, view);
      settings.join(nodeId).catch(() => {});
    },
    unmanagedIds: (): readonly number[] => [...unmanaged.keys()],
    process: (nodeId: number) => supervisor.view(nodeId),
    processes: () => supervisor.views(),
    async close(): Promise<void> {
      stopMonitoring?.();
      for (const { nodeId } of supervisor.views()) connections.close(nodeId);
      await supervisor.close();
    },
  };
}

function createRaftActions(connections: NodeConnections, { stream, attached }: ClusterOptions) {
  return {
    /** Fires a node's election timer immediately. */
    campaign: async (nodeId: number): Promise<void> => {
      const { control } = connections.require(nodeId, "time out");
      attached?.requireControl(`time out node ${nodeId}`, [nodeId]);
      const endedTerm = endedTermOf(stream.view().nodes);
      const request = endedTerm === null ? {} : { endedTerm: BigInt(endedTerm) };
      await awaitNodeCall(nodeId, "campaign", control.campaign(request));
    },
    takeSnapshot: async (nodeId: number): Promise<void> => {
      const { control } = connections.require(nodeId, "take a snapshot of");
      attached?.requireControl(`take a snapshot of node ${nodeId}`, [nodeId]);
      await awaitNodeCall(nodeId, "take a snapshot", control.takeSnapshot({}));
    },
    transferLeadership: async (nodeId: number): Promise<void> => {
      connections.require(nodeId, "transfer leadership to");
      const leaderId = connections.leaderId();
      const rejection = (reason: string) =>
        failedPrecondition(`cannot transfer leadership to node ${nodeId}: ${reason}`);
      if (leaderId === undefined) throw rejection("expected a leader, but there is none");
      if (leaderId === nodeId) throw rejection("it is already the leader");
      attached?.requireControl(`transfer leadership to node ${nodeId}`, [leaderId]);
      const { control } = connections.require(leaderId, "call");
      const response = control.transferLeadership({ nodeId: BigInt(nodeId) });
      await awaitNodeCall(leaderId, "transfer leadership", response);
    },
  };
}

/** Expires the auth tokens that have been issued so far. */
async function expireTokens(
  connections: NodeConnections,
  nodes: readonly ProcessView[],
): Promise<void> {
  const request = { issuedBeforeMs: Date.now() };
  const expireAt = ({ nodeId }: ProcessView): Promise<unknown> => {
    const { control } = connections.require(nodeId, "expire the tokens of");
    return awaitNodeCall(nodeId, "expire its tokens", control.expireTokens(request));
  };
  await Promise.all(nodes.map(expireAt));
}
