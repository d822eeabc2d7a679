/**
 * An in-memory cluster of cores for scripted tests. It runs in rounds, and a test cuts links and
 * crashes nodes between them. Random schedules are the simulator's job.
 */
import { createRaft } from "../src/index.ts";
import type {
  ConfigurationChange,
  Effect,
  Entry,
  HardState,
  Input,
  LogIndex,
  Message,
  NodeId,
  Raft,
  RaftOptions,
  RequestId,
} from "../src/index.ts";
import { optionsFor, voters } from "./driver.ts";
import { createRandom } from "./random.ts";

const EVENTS_PER_ROUND_MAX = 10_000;

export interface TestNode {
  readonly id: NodeId;
  readonly disk: { hardState: HardState; entries: Entry[] };
  raft: Raft;
  /** The number of times that the node has been started. */
  starts: number;
  up: boolean;
  /** The writes and the entries to apply that the node has not completed yet, oldest first. */
  pending: Extract<Effect, { kind: "persist" | "apply" }>[];
}

export interface ClusterOptions {
  readonly seed: number;
  readonly voterCount: number;
  readonly overrides?: Partial<RaftOptions>;
  readonly overridesOf?: (id: NodeId) => Partial<RaftOptions>;
}

export class Cluster {
  readonly nodes = new Map<NodeId, TestNode>();
  /** The index at which each read was served. */
  readonly readIndexes = new Map<RequestId, LogIndex>();
  acceptedCount = 0;
  private readonly random;
  private readonly options: ClusterOptions;
  private readonly inFlight: { from: NodeId; to: NodeId; message: Message }[] = [];
  private readonly cut = new Set<string>();
  private nextId = 0;

  constructor(options: ClusterOptions) {
    this.options = options;
    this.random = createRandom(options.seed);
    for (let id = 1; id <= options.voterCount; id++) this.addNode(id);
  }

  addNode(id: NodeId): void {
    const disk = { hardState: { term: 0, votedFor: null, commitIndex: 0 }, entries: [] };
    this.nodes.set(id, { id, disk, raft: undefined as never, starts: 0, up: false, pending: [] });
    this.restart(id);
  }

  get leader(): TestNode | undefined {
    return [...this.nodes.values()]
      .filter((node) => node.up && node.raft.status().role === "leader")
      .toSorted((a, b) => b.raft.status().term - a.raft.status().term)[0];
  }

  restart(id: NodeId): void {
    const node = this.nodes.get(id)!;
    const { voterCount, overrides, overridesOf } = this.options;
    const founders = Array.from({ length: id <= voterCount ? voterCount : 0 }, (_, i) => i + 1);
    const { hardState, entries } = node.disk;
    node.starts += 1;
    node.raft = createRaft(
      optionsFor(id, {
        incarnation: node.starts,
        initialConfiguration: voters(...founders),
        random: createRandom(this.random.integer(0, 1_000_000)),
        preVote: true,
        checkQuorum: true,
        entriesPerAppendMax: 3,
        inflightAppendsMax: 3,
        ...overrides,
        ...overridesOf?.(id),
        recovered: { hardState, snapshot: null, entries: [...entries] },
      }),
    );
    node.pending = [];
    node.up = true;
  }

  /** Crashes a node, which loses all writes that are not yet durable. */
  crash(id: NodeId): void {
    Object.assign(this.nodes.get(id)!, { up: false, pending: [] });
  }

  step(id: NodeId, input: Input): void {
    const node = this.nodes.get(id)!;
    if (!node.up) return;
    for (const effect of node.raft.step(input)) {
      if (effect.kind === "persist" || effect.kind === "apply") node.pending.push(effect);
      else if (effect.kind === "send") this.inFlight.push({ from: id, ...effect });
      else if (effect.kind === "proposal-accepted") this.acceptedCount++;
      else if (effect.kind === "read-ready") this.readIndexes.set(effect.id, effect.index);
    }
  }

  private complete({ id, disk, pending }: TestNode): void {
    const effect = pending.shift()!;
    if (effect.kind === "apply") {
      return this.step(id, { kind: "applied", index: effect.entries.at(-1)!.index });
    }
    const keptCount = (effect.entries[0]?.index ?? Infinity) - 1;
    disk.entries = [...disk.entries.slice(0, keptCount), ...effect.entries];
    disk.hardState = effect.hardState ?? disk.hardState;
    this.step(id, { kind: "persisted", ticket: effect.ticket });
  }

  /** Drops all further messages from `from` to `to`. */
  cutLink(from: NodeId, to: NodeId): void {
    this.cut.add(`${from} ${to}`);
  }

  /** Cuts every link except those between the given pairs of nodes. */
  connectOnly(...pairs: readonly (readonly [NodeId, NodeId])[]): void {
    this.cut.clear();
    const connected = new Set(pairs.flatMap(([a, b]) => [`${a} ${b}`, `${b} ${a}`]));
    for (const from of this.nodes.keys()) {
      for (const to of this.nodes.keys()) {
        if (from !== to && !connected.has(`${from} ${to}`)) this.cutLink(from, to);
      }
    }
  }

  healLinks(): void {
    this.cut.clear();
  }

  changeConfiguration(change: ConfigurationChange): void {
    const { leader } = this;
    if (leader === undefined) return;
    this.step(leader.id, { kind: "change-configuration", id: ++this.nextId, change });
  }

  /** Completes all pending messages and writes, and then ticks every node. */
  runRound(): void {
    for (let count = 0; this.runEvent(); count++) {
      if (count < EVENTS_PER_ROUND_MAX) continue;
      throw new Error(`the cluster did not become idle within ${EVENTS_PER_ROUND_MAX} events`);
    }
    for (const id of this.nodes.keys()) this.step(id, { kind: "tick" });
  }

  /** Returns false if the cluster is idle. */
  private runEvent(): boolean {
    const sent = this.inFlight.shift();
    if (sent !== undefined) {
      const { from, to, message } = sent;
      if (!this.cut.has(`${from} ${to}`)) this.step(to, { kind: "message", from, message });
      return true;
    }
    const busy = [...this.nodes.values()].find(({ pending }) => pending.length > 0);
    if (busy !== undefined) this.complete(busy);
    return busy !== undefined;
  }

  propose(text: string): void {
    const { leader } = this;
    if (leader === undefined) return;
    const proposals = [{ id: ++this.nextId, data: new TextEncoder().encode(text) }];
    this.step(leader.id, { kind: "propose", proposals });
  }
}
