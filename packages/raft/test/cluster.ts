/**
 * An in-memory cluster of cores driven by a seeded RNG. Messages are lost, duplicated and
 * reordered; writes complete late or are lost in a crash; nodes are partitioned and restarted.
 * After every step it checks the safety properties of the paper's Figure 3, and that votes and
 * acknowledged entries are durable.
 */
import { createRaft } from "../src/index.ts";
import type {
  ConfigurationChange,
  Effect,
  Input,
  Message,
  NodeId,
  RaftOptions,
  Ticket,
} from "../src/index.ts";
import { readChunk, write, writeChunk } from "./disk.ts";
import { optionsFor, voters } from "./driver.ts";
import { createRandom } from "./random.ts";
import { SafetyChecks, Violation, readState, writeState } from "./safety-checks.ts";
import type { Disk, TestNode } from "./safety-checks.ts";

interface InFlightMessage {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

export interface ClusterOptions {
  readonly seed: number;
  readonly voterCount: number;
  readonly overrides?: Partial<RaftOptions>;
  readonly overridesOf?: (id: NodeId) => Partial<RaftOptions>;
  readonly membership?: boolean;
}

export class Cluster {
  readonly nodes = new Map<NodeId, TestNode>();
  readonly random;
  private inFlight: InFlightMessage[] = [];
  private cut = new Set<string>();
  private readonly options: ClusterOptions;
  private nextId = 0;
  /** A trace of inputs and sent messages, for debugging a violation. */
  readonly history: string[] = [];

  acceptedCount = 0;
  readsReady = 0;
  restoredCount = 0;

  readonly checks = new SafetyChecks(this.nodes);

  constructor(options: ClusterOptions) {
    this.options = options;
    this.random = createRandom(options.seed);
    for (let id = 1; id <= options.voterCount; id++) this.addNode(id);
  }

  addNode(id: NodeId): void {
    const disk: Disk = {
      term: 0,
      votedFor: null,
      commitIndex: 0,
      snapshot: null,
      snapshotData: new Uint8Array(0),
      entries: [],
      incoming: [],
    };
    const node: TestNode = {
      id,
      disk,
      raft: undefined as never,
      starts: 0,
      up: false,
      writes: [],
      tasks: [],
      stateHash: 0,
      appliedIndex: 0,
    };
    this.nodes.set(id, node);
    this.restart(id);
  }

  get leader(): TestNode | undefined {
    return [...this.nodes.values()]
      .filter((node) => node.up && node.raft.status().role === "leader")
      .toSorted((a, b) => b.raft.status().term - a.raft.status().term)[0];
  }

  restart(id: NodeId): void {
    const node = this.nodes.get(id)!;
    const { disk } = node;
    const initial =
      id <= this.options.voterCount
        ? voters(...Array.from({ length: this.options.voterCount }, (_, i) => i + 1))
        : voters();
    node.starts += 1;
    node.raft = createRaft(
      optionsFor(id, {
        incarnation: node.starts,
        initialConfiguration: initial,
        random: createRandom(this.random.integer(0, 1_000_000)),
        preVote: true,
        checkQuorum: true,
        entriesPerAppendMax: 3,
        inflightAppendsMax: 3,
        trailingEntries: 2,
        ...this.options.overrides,
        ...this.options.overridesOf?.(id),
        recovered: {
          hardState: {
            term: disk.term,
            votedFor: disk.votedFor,
            commitIndex: disk.commitIndex,
          },
          snapshot: disk.snapshot,
          entries: [...disk.entries],
        },
      }),
    );
    node.stateHash = disk.snapshot === null ? 0 : readState(disk.snapshotData);
    node.appliedIndex = disk.snapshot?.index ?? 0;
    node.writes = [];
    node.tasks = [];
    disk.incoming = [];
    node.up = true;
  }

  /** Crashes a node, which loses all writes that are not yet durable. */
  crash(id: NodeId): void {
    const node = this.nodes.get(id)!;
    node.up = false;
    node.writes = [];
    node.tasks = [];
  }

  step(id: NodeId, input: Input): void {
    const node = this.nodes.get(id)!;
    if (!node.up) return;
    if (input.kind !== "tick") this.history.push(`${id} < ${brief(input)}`);
    const effects = node.raft.step(input);
    for (const effect of effects) this.execute(node, effect);
    this.checks.check(node);
  }

  private execute(node: TestNode, effect: Effect): void {
    const { disk } = node;
    switch (effect.kind) {
      case "persist":
        node.writes.push({
          ticket: effect.ticket,
          run: () => write(node, effect),
        });
        break;
      case "persist-snapshot-chunk":
        node.writes.push({ ticket: effect.ticket, run: () => writeChunk(disk, effect) });
        break;
      case "send":
        this.checks.sent(node, effect.message, effect.to);
        this.history.push(`${node.id} > ${effect.to} ${brief(effect.message)}`);
        this.inFlight.push({ from: node.id, to: effect.to, message: effect.message });
        break;
      case "apply":
        for (const entry of effect.entries) this.checks.apply(node, entry);
        node.tasks.push({ kind: "applied", index: effect.entries.at(-1)!.index });
        break;
      case "restore": {
        if (effect.snapshot.index <= node.appliedIndex)
          throw new Violation("a restore would move the state machine backward");
        if (disk.snapshot?.index !== effect.snapshot.index) {
          throw new Violation("the state machine was restored from a snapshot that is not durable");
        }
        this.restoredCount++;
        node.stateHash = readState(disk.snapshotData);
        node.appliedIndex = effect.snapshot.index;
        this.checks.restored(node);
        node.tasks.push({ kind: "applied", index: node.appliedIndex });
        break;
      }
      case "compact":
      case "drop-snapshot":
      case "excluded":
        break;
      case "read-snapshot-chunk":
        node.tasks.push(readChunk(disk, effect));
        break;
      case "proposal-accepted":
        this.acceptedCount++;
        break;
      case "proposal-refused":
        this.checks.refuse(effect.id);
        break;
      case "read-ready":
        this.readsReady++;
        this.checks.readReady(node, effect.id);
        break;
      case "read-refused":
      case "configuration":
        break;
      case "observe":
        throw new Violation(
          `the core emitted ${effect.observation.kind} while observing was disabled`,
        );
    }
  }

  // --- random events ------------------------------------------------------------------------

  /** Performs one random event. If `faults` is 0, no faults are injected. */
  randomEvent(faults: number): void {
    const roll = this.random.integer(1, 1000);
    if (roll <= 500 && this.inFlight.length > 0) this.deliverOne(faults);
    else if (roll <= 680) this.completeWrite(this.pick());
    else if (roll <= 800) this.runTask(this.pick());
    else if (roll <= 930) this.step(this.pick(), { kind: "tick" });
    else if (roll <= 980) this.request();
    else if (roll <= 990) this.snapshot(this.pick());
    else if (faults > 0) this.fault();
  }

  private deliverOne(faults: number): void {
    const position =
      faults > 0 ? this.random.integer(0, Math.min(this.inFlight.length - 1, 20)) : 0;
    const envelope = this.inFlight[position]!;
    const roll = this.random.integer(1, 100);
    if (faults === 0 || roll > 5) this.inFlight.splice(position, 1);
    if (this.inFlight.length > 200) this.inFlight.splice(0, 100);
    if (faults > 0 && roll > 95) return;
    if (this.cut.has(`${envelope.from} ${envelope.to}`)) return;
    this.step(envelope.to, { kind: "message", from: envelope.from, message: envelope.message });
  }

  private completeWrite(id: NodeId): void {
    const node = this.nodes.get(id)!;
    const count = Math.min(node.writes.length, this.random.integer(1, 3));
    let ticket: Ticket | null = null;
    for (const write of node.writes.splice(0, count)) {
      write.run();
      ticket = write.ticket ?? ticket;
    }
    if (ticket !== null) this.step(id, { kind: "persisted", ticket });
  }

  private runTask(id: NodeId): void {
    const runTask = this.nodes.get(id)!.tasks.shift();
    if (runTask !== undefined) this.step(id, runTask);
  }

  private request(): void {
    const id = this.pick();
    const roll = this.random.integer(1, 10);
    const requestId = ++this.nextId;
    if (roll <= 5) {
      const count = this.random.integer(1, 4);
      const proposals = Array.from({ length: count }, () => {
        const proposalId = ++this.nextId;
        return { id: proposalId, data: new TextEncoder().encode(`c${proposalId}`) };
      });
      this.step(this.leader?.id ?? id, { kind: "propose", proposals });
    } else if (roll <= 8) {
      this.checks.readRequested(requestId);
      this.step(id, { kind: "read", id: requestId });
    } else if (roll === 9) {
      this.step(this.leader?.id ?? id, { kind: "transfer-leadership", to: this.pick() });
    } else if (this.options.membership === true) {
      this.changeMembership(requestId);
    }
  }

  private changeMembership(id: number): void {
    const leader = this.leader;
    if (leader === undefined) return;
    const { configuration } = leader.raft.status();
    const nodeId = this.pick();
    const allIds = [...this.nodes.keys()];
    const roll = this.random.integer(1, 4);
    const target = allIds.filter(() => this.random.integer(0, 2) > 0);
    this.step(leader.id, {
      kind: "change-configuration",
      id,
      change:
        roll === 1
          ? { kind: "add-learner", nodeId, address: `node ${nodeId}` }
          : roll === 2
            ? { kind: "promote", nodeId: configuration.learners[0] ?? nodeId }
            : roll === 3 && configuration.voters.length > 2
              ? { kind: "remove", nodeId }
              : { kind: "replace", voters: target, learners: [], addresses: {} },
    });
  }

  /**
   * Takes a snapshot of a node's state machine. It is written through the same queue as the node's
   * other writes.
   */
  private snapshot(id: NodeId): void {
    const node = this.nodes.get(id)!;
    if (!node.up) return;
    const metadata = node.raft.snapshotMetadata(node.raft.status().appliedIndex);
    if (metadata === null || metadata.index <= node.raft.status().snapshotIndex) return;
    const data = writeState(this.checks.stateHashAt.get(metadata.index)!);
    node.writes.push({
      ticket: null,
      run: () => {
        const { disk } = node;
        if ((disk.snapshot?.index ?? 0) >= metadata.index) return;
        disk.snapshot = metadata;
        disk.snapshotData = data;
        disk.entries = disk.entries.filter((entry) => entry.index > metadata.index);
        node.tasks.push({ kind: "snapshot-saved", index: metadata.index });
      },
    });
  }

  private fault(): void {
    const id = this.pick();
    const node = this.nodes.get(id)!;
    const roll = this.random.integer(1, 6);
    if (roll <= 2) {
      if (node.up) this.crash(id);
      else this.restart(id);
      this.history.push(`${id} ${node.up ? "restarted" : "crashed"}`);
    } else if (roll === 3) {
      this.cut.add(`${id} ${this.pick()}`);
    } else if (roll === 4) {
      for (const other of this.nodes.keys()) {
        this.cut.add(`${id} ${other}`);
        this.cut.add(`${other} ${id}`);
      }
    } else if (roll === 5) {
      this.cut.clear();
    } else {
      for (const other of this.nodes.values()) if (!other.up) this.restart(other.id);
    }
  }

  /** Restores all links and restarts all crashed nodes. The cluster must then make progress. */
  heal(): void {
    this.cut.clear();
    this.inFlight = [];
    for (const node of this.nodes.values()) if (!node.up) this.restart(node.id);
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

  /**
   * Runs one fault-free round: completes all pending messages, writes and tasks, then ticks every
   * node.
   */
  runRound(): void {
    for (let i = 0; i < 10_000; i++) {
      const busy = [...this.nodes.values()].find(
        (node) => node.writes.length > 0 || node.tasks.length > 0,
      );
      if (this.inFlight.length > 0) this.deliverOne(0);
      else if (busy === undefined) break;
      else if (busy.writes.length > 0) this.completeWrite(busy.id);
      else this.runTask(busy.id);
      if (i === 9_999) throw new Violation("the cluster did not become idle within 10,000 events");
    }
    for (const id of this.nodes.keys()) this.step(id, { kind: "tick" });
  }

  propose(text: string): void {
    const { leader } = this;
    if (leader === undefined) return;
    const proposals = [{ id: ++this.nextId, data: new TextEncoder().encode(text) }];
    this.step(leader.id, { kind: "propose", proposals });
  }

  private pick(): NodeId {
    const ids = [...this.nodes.keys()];
    return ids[this.random.integer(0, ids.length - 1)]!;
  }
}

function brief(value: unknown): string {
  return JSON.stringify(value, (key, inner) =>
    key === "data" && inner instanceof Uint8Array ? inner.length : inner,
  );
}
