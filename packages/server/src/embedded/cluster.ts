/** A cluster of embedded nodes for an application's own tests, with crashes and partitions. */
import { randomInt, randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatValue } from "@raftarium/state-machine";
import { waitUntil } from "../base/wait-until.ts";
import { listenForConnections } from "../net/port.ts";
import type { ClusterOptions, NodeOrId, RequestOptions, TestCluster } from "./api.ts";
import { RaftError, createRequestError } from "@raftarium/services";
import { checkArguments } from "./arguments.ts";
import { HostedNode } from "./node.ts";

const NODES_MAX = 15;
const LEADER_TIMEOUT_MS = 30_000;
const START_ATTEMPTS_MAX = 5;
/** These ports are below the ephemeral range, so no connection takes one while its node is down. */
const PORTS = [20_000, 32_768] as const;
/** The ports of this process's clusters, including those of crashed nodes. */
const reservedPorts = new Set<number>();

export class LocalCluster implements TestCluster<HostedNode> {
  readonly endpoints: readonly string[];
  readonly #ports: readonly number[];
  readonly #directory: string;
  readonly #settings: object;
  readonly #nodes = new Map<number, HostedNode>();
  /** The settings that `restart` has changed for each node. */
  readonly #changes = new Map<number, object>();
  /** The group of each node that the current partition names. */
  #groups = new Map<number, number>();
  /** Restarts run one after another, and `stop` waits for them. */
  #restarts: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | null = null;

  private constructor(ports: readonly number[], directory: string, settings: object) {
    this.#ports = ports;
    this.endpoints = ports.map((port) => `127.0.0.1:${port}`);
    this.#directory = directory;
    // A unique name keeps the nodes of concurrent tests apart, even if they come to share a port.
    this.#settings = { cluster: `test-${randomUUID()}`, ...settings };
  }

  /** Resolves once the cluster has a leader. */
  static async start({ nodes = 3, ...settings }: ClusterOptions = {}): Promise<LocalCluster> {
    if (!Number.isInteger(nodes) || nodes < 1 || nodes > NODES_MAX) {
      throw new RangeError(
        `startCluster: expected nodes to be from 1 to ${NODES_MAX}, got ${formatValue(nodes)}`,
      );
    }
    for (let attempt = 1; ; attempt += 1) {
      const directory = await mkdtemp(join(tmpdir(), "raftarium-cluster-"));
      const ports = await Promise.all(Array.from({ length: nodes }, reservePort));
      const cluster = new LocalCluster(ports, directory, settings);
      try {
        await cluster.#bootstrap();
        return cluster;
      } catch (error) {
        await cluster.stop();
        // Another process may have taken a port since it was found to be free.
        const isPortTaken = (error as NodeJS.ErrnoException).code === "EADDRINUSE";
        if (!isPortTaken || attempt === START_ATTEMPTS_MAX) throw error;
      }
    }
  }

  get nodes(): HostedNode[] {
    return [...this.#nodes.values()]
      .filter((node) => node.status().state === "running")
      .toSorted((left, right) => left.id - right.id);
  }

  node(id: number): HostedNode {
    const node = this.#nodes.get(id);
    if (node !== undefined) return node;
    const message = `expected a node id from 1 to ${this.endpoints.length}, got ${formatValue(id)}`;
    throw new RaftError("invalid", "failed", message);
  }

  async leader(options: RequestOptions = {}, ...extra: unknown[]): Promise<HostedNode> {
    const action = "find the leader";
    checkArguments(action, extra, options);
    const { signal, timeoutMs = LEADER_TIMEOUT_MS } = options;
    const isOver = (): boolean => signal?.aborted === true || this.#stopped !== null;
    await waitUntil(() => isOver() || this.#leader() !== undefined, performance.now() + timeoutMs);
    if (signal?.aborted === true)
      throw createRequestError(action, "aborted", false, { cause: signal.reason });
    const leader = this.#leader();
    if (leader === undefined)
      throw createRequestError(action, isOver() ? "stopped" : "no-leader", false);
    return leader;
  }

  async crash(node: NodeOrId): Promise<void> {
    await HostedNode.internalsOf(this.#resolve(node)).crash();
  }

  async restart(
    node: NodeOrId,
    changes?: { readonly stateMachine: unknown },
    ...extra: unknown[]
  ): Promise<HostedNode> {
    const { id } = this.#resolve(node);
    checkArguments(`restart node ${id}`, extra, changes as object, ["stateMachine"]);
    if (this.#stopped !== null) throw createRequestError(`restart node ${id}`, "stopped", false);
    if (changes !== undefined) this.#changes.set(id, { stateMachine: changes.stateMachine });
    const restarted = this.#restarts.then(() => this.crash(id)).then(() => this.#startNode(id));
    this.#restarts = restarted.catch(() => {});
    return restarted;
  }

  partition(...groups: readonly (readonly NodeOrId[])[]): void {
    const groupOf = new Map<number, number>();
    for (const [position, group] of groups.entries()) {
      if (!Array.isArray(group)) {
        const message = `expected lists of nodes, as in partition([1], [2, 3]), got ${formatValue(group)}`;
        throw new RaftError("invalid", "failed", message);
      }
      for (const { id } of group.map((node: NodeOrId) => this.#resolve(node))) {
        if (!groupOf.has(id)) groupOf.set(id, position);
        else throw new RaftError("invalid", "failed", `expected node ${id} once, got it twice`);
      }
    }
    this.#groups = groupOf;
  }

  heal(): void {
    this.partition();
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#restarts.then(() => this.#remove());
    return this.#stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #bootstrap(): Promise<void> {
    const starts = this.endpoints.map((_, at) => this.#startNode(at + 1));
    await Promise.allSettled(starts);
    await Promise.all(starts);
    // Start the first election as soon as it can succeed, instead of after an election timeout.
    const { node, transport } = HostedNode.internalsOf(this.node(1)).server;
    const isConnected = (): boolean =>
      [...transport.connections().values()].every((state) => state === "ready");
    const hasBegun = (): boolean => this.nodes.some((each) => each.status().term > 0);
    await waitUntil(() => isConnected() || hasBegun(), performance.now() + LEADER_TIMEOUT_MS);
    if (this.endpoints.length > 1 && !hasBegun()) node.campaign();
    await this.leader();
  }

  async #startNode(id: number): Promise<HostedNode> {
    const options = {
      ...this.#settings,
      ...this.#changes.get(id),
      id,
      listen: this.endpoints[id - 1],
      peers: this.endpoints.map((address, at) => ({ id: at + 1, address })),
      bootstrap: true,
      dataDir: join(this.#directory, `node-${id}`),
    };
    const isCut = (source: number): boolean => !this.#areConnected(source, id);
    // A node's directory lasts as long as the cluster, so a single node may get other members.
    const node = await HostedNode.start(options, isCut, { foundsAlone: false });
    this.#nodes.set(id, node);
    return node;
  }

  #resolve(node: NodeOrId): HostedNode {
    return this.node(typeof node === "object" ? node?.id : node);
  }

  #areConnected(left: number, right: number): boolean {
    return this.#groups.get(left) === this.#groups.get(right);
  }

  #leader(): HostedNode | undefined {
    const statuses = this.nodes.map((node) => node.status());
    const leader = statuses.find(({ id, isLeader, term, members }) => {
      const voters = members.filter(({ isLearner }) => !isLearner).map((member) => member.id);
      const followers = statuses
        .filter((other) => voters.includes(other.id) && this.#areConnected(id, other.id))
        .filter((other) => other.leaderId === id && other.term === term);
      return isLeader && 2 * followers.length > voters.length;
    });
    return leader && this.node(leader.id);
  }

  async #remove(): Promise<void> {
    await Promise.all([...this.#nodes.keys()].map((id) => this.crash(id)));
    for (const port of this.#ports) reservedPorts.delete(port);
    await rm(this.#directory, { recursive: true, force: true });
  }
}

async function reservePort(): Promise<number> {
  for (;;) {
    const port = randomInt(...PORTS);
    if (reservedPorts.has(port)) continue;
    reservedPorts.add(port);
    try {
      (await listenForConnections(`127.0.0.1:${port}`, (socket) => socket.destroy())).close();
      return port;
    } catch (error) {
      reservedPorts.delete(port);
      if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
    }
  }
}
