/**
 * A cluster of real cores under the full control of a scenario. Messages are delivered immediately
 * and in order unless held or cut, writes are durable immediately unless held, and time advances
 * only through `tick`.
 */
import { bodyFromCore } from "@raftarium/node";
import { createFold, summarize } from "@raftarium/observer";
import { describeObservation, messageText, spansToText } from "@raftarium/narration";
import {
  createRaft,
  type ConfigurationChange,
  type CoreObservation,
  type Effect,
  type Input,
  type Message,
  type Raft,
} from "@raftarium/raft";
import { coreOptions, type ClusterOptions } from "./core-options.ts";
import { Disk } from "./disk.ts";
import { Replica } from "./replica.ts";
import { entryText } from "./format.ts";

interface Member {
  readonly nodeId: number;
  readonly disk: Disk;
  raft: Raft | null;
  /** The node's state machine. */
  replica: Replica;
  appliedIndex: number;
  /** The writes that wait for `disk N done`, or null if writes are durable immediately. */
  heldWrites: (() => void)[] | null;
  /** The number of times that the node has been started. */
  starts: number;
}

interface InFlightMessage {
  readonly source: number;
  readonly target: number;
  readonly message: Message;
}

const DELIVERIES_MAX = 10_000;

/**
 * Observations that are omitted from the output. Writes are durable immediately unless the scenario
 * holds them explicitly.
 */
const OMITTED_OBSERVATIONS: ReadonlySet<string> = new Set(["durable-advanced", "read-confirmed"]);

const encoder = new TextEncoder();

export class ScenarioCluster {
  readonly #options: ClusterOptions;
  readonly #members = new Map<number, Member>();
  readonly #cuts = new Set<string>();
  #inFlight: InFlightMessage[] = [];
  readonly #pending: (() => void)[] = [];
  #held = false;
  #showsMessages = false;
  #requestId = 0;
  #output: string[] = [];
  /** The observer's view of the cluster, which is needed to format observations. */
  readonly #fold = createFold();

  constructor(options: ClusterOptions) {
    this.#options = options;
    for (let nodeId = 1; nodeId <= options.nodeCount; nodeId += 1) this.addNode(nodeId);
  }

  /**
   * Adds and starts a node. A node beyond the initial count has an empty configuration until a
   * leader adds it.
   */
  addNode(nodeId: number): void {
    const member: Member = {
      nodeId,
      disk: new Disk(),
      raft: null,
      replica: new Replica(),
      appliedIndex: 0,
      heldWrites: null,
      starts: 0,
    };
    this.#members.set(nodeId, member);
    this.#start(member);
  }

  /** Returns the output lines produced since the last call. */
  takeOutput(): readonly string[] {
    const output = this.#output;
    this.#output = [];
    return output;
  }

  get nodeIds(): readonly number[] {
    return [...this.#members.keys()];
  }

  input(nodeId: number, input: Input): void {
    this.#step(this.#running(nodeId), input);
    if (!this.#held) this.deliver(null, null);
  }

  propose(nodeId: number, command: string): void {
    this.proposeBytes(nodeId, encoder.encode(command));
  }

  /** Proposes a command that is already encoded as the data of a log entry. */
  proposeBytes(nodeId: number, data: Uint8Array): void {
    this.#requestId += 1;
    const proposal = { id: this.#requestId, data };
    this.input(nodeId, { kind: "propose", proposals: [proposal] });
  }

  read(nodeId: number): void {
    this.#requestId += 1;
    this.input(nodeId, { kind: "read", id: this.#requestId });
  }

  change(nodeId: number, change: ConfigurationChange): void {
    this.#requestId += 1;
    this.input(nodeId, { kind: "change-configuration", id: this.#requestId, change });
  }

  /** Prints the leader's replication progress, one line per peer. */
  describeProgress(nodeId: number): void {
    for (const peer of this.#running(nodeId).raft!.status().progress) {
      const { state, matchIndex, nextIndex, inflightCount } = peer;
      this.#print(
        `${nodeId} sees ${peer.nodeId}: ${state}, match ${matchIndex}, next ${nextIndex}, ` +
          `${inflightCount} appends in flight`,
      );
    }
  }

  /**
   * Ticks the nodes `count` times, one node after the other, so that simultaneous timeouts have a
   * fixed order.
   */
  tick(nodeIds: readonly number[], count: number): void {
    for (let passed = 0; passed < count; passed += 1) {
      for (const nodeId of nodeIds) {
        if (this.#member(nodeId).raft !== null) this.input(nodeId, { kind: "tick" });
      }
    }
  }

  crash(nodeId: number): void {
    const member = this.#running(nodeId);
    const { role, term } = member.raft!.status();
    this.#print(`${nodeId} crashed (was ${role} of term ${term})`);
    const lost = member.heldWrites?.length ?? 0;
    if (lost > 0) this.#print(`${nodeId} lost ${lost} writes that were not durable`);
    member.raft = null;
    member.heldWrites = null;
    member.disk.crash();
  }

  restart(nodeId: number): void {
    const member = this.#member(nodeId);
    if (member.raft !== null)
      throw new Error(`expected node ${nodeId} to be down, but it is running`);
    this.#start(member);
    const { role, term, lastIndex } = member.raft!.status();
    this.#print(`${nodeId} restarted: ${role} of term ${term}, last index ${lastIndex}`);
  }

  cut(source: number, target: number): void {
    this.#cuts.add(`${source} ${target}`);
  }

  heal(): void {
    this.#cuts.clear();
  }

  hold(): void {
    this.#held = true;
  }

  /**
   * Delivers the held messages from `source` to `target`, including those sent as a result. Null
   * matches any node.
   */
  deliver(source: number | null, target: number | null): void {
    for (let count = 0; count < DELIVERIES_MAX; count += 1) {
      const at = this.#inFlight.findIndex(
        (envelope) =>
          (source === null || envelope.source === source) &&
          (target === null || envelope.target === target),
      );
      if (at === -1) return;
      const [envelope] = this.#inFlight.splice(at, 1);
      this.#arrive(envelope!);
    }
    throw new Error(`expected the messages to end, got more than ${DELIVERIES_MAX}`);
  }

  /** Drops the held messages from `source` to `target`. Null matches any node. */
  lose(source: number | null, target: number | null): void {
    this.#inFlight = this.#inFlight.filter(
      (envelope) =>
        (source !== null && envelope.source !== source) ||
        (target !== null && envelope.target !== target),
    );
  }

  flow(): void {
    this.#held = false;
    this.deliver(null, null);
  }

  showMessages(shows: boolean): void {
    this.#showsMessages = shows;
  }

  holdWrites(nodeId: number): void {
    this.#running(nodeId).heldWrites ??= [];
  }

  finishWrites(nodeId: number): void {
    const member = this.#running(nodeId);
    const writes = member.heldWrites ?? [];
    member.heldWrites = null;
    for (const write of writes) write();
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) next();
    if (!this.#held) this.deliver(null, null);
  }

  snapshot(nodeId: number): void {
    const member = this.#running(nodeId);
    const metadata = member.raft!.snapshotMetadata(member.appliedIndex);
    if (metadata === null) throw new Error(`expected node ${nodeId} to have applied something`);
    member.disk.snapshot = metadata;
    member.disk.snapshotBytes = member.replica.snapshot();
    this.input(nodeId, { kind: "snapshot-saved", index: metadata.index });
  }

  /** Prints one line per node with its role, log and applied commands. */
  describe(): void {
    for (const { nodeId, raft, replica } of this.#members.values()) {
      if (raft === null) {
        this.#print(`${nodeId} down`);
        continue;
      }
      const { role, term, commitIndex, firstIndex, lastIndex } = raft.status();
      const log = raft.entries(firstIndex, lastIndex).map((entry) => {
        return entryText(entry, (data) => replica.describe(data));
      });
      this.#print(
        `${nodeId} ${role} of term ${term}, commit ${commitIndex}, log [${log.join(", ")}], ` +
          `state [${replica.commands.join(", ")}]`,
      );
    }
  }

  #start(member: Member): void {
    const { nodeId, disk } = member;
    member.replica = new Replica();
    if (disk.snapshotBytes !== null) member.replica.restore(disk.snapshotBytes);
    member.appliedIndex = disk.snapshot?.index ?? 0;
    member.starts += 1;
    member.raft = createRaft({
      ...coreOptions(nodeId, this.#options),
      incarnation: member.starts,
      recovered: disk.recovered(),
    });
  }

  /** Processes one input, and then the resulting responses of storage and the state machine. */
  #step(member: Member, input: Input): void {
    this.#stepCore(member, input);
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) next();
  }

  #stepCore(member: Member, input: Input): void {
    if (member.raft === null) return;
    for (const effect of member.raft.step(input)) this.#execute(member, effect);
  }

  #execute(member: Member, effect: Effect): void {
    const { nodeId } = member;
    switch (effect.kind) {
      case "observe":
        this.#observe(nodeId, effect.observation);
        return;
      case "send":
        this.#inFlight.push({ source: nodeId, target: effect.to, message: effect.message });
        return;
      case "persist":
        this.#write(member, effect.ticket, () => member.disk.write(effect));
        return;
      case "persist-snapshot-chunk":
        this.#write(member, effect.ticket, () => member.disk.writeChunk(effect));
        return;
      case "apply":
        for (const entry of effect.entries) {
          const result = entry.kind === "command" ? member.replica.apply(entry) : null;
          if (result !== null) this.#print(`${nodeId} ${result}`);
          member.appliedIndex = entry.index;
        }
        this.#applied(member);
        return;
      case "restore":
        member.replica.restore(member.disk.snapshotBytes!);
        member.appliedIndex = effect.snapshot.index;
        this.#print(`${nodeId} restored [${member.replica.commands.join(", ")}]`);
        this.#applied(member);
        return;
      case "read-snapshot-chunk":
        this.#later(member, member.raft, {
          kind: "snapshot-chunk",
          to: effect.to,
          snapshotIndex: effect.snapshotIndex,
          offset: effect.offset,
          ...member.disk.readChunk(effect),
        });
        return;
      case "proposal-refused":
        this.#print(
          `${nodeId} rejects the proposal: ${effect.reason}, leader ${effect.leaderId ?? "unknown"}`,
        );
        return;
      case "read-ready":
        this.#print(
          `${nodeId} serves the read at index ${effect.index}: [${member.replica.commands.join(", ")}]`,
        );
        return;
      case "read-refused":
        this.#print(`${nodeId} rejects the read: ${effect.reason}`);
        return;
      case "compact":
      case "drop-snapshot":
      case "proposal-accepted":
      case "configuration":
      case "excluded":
        return;
      default:
        effect satisfies never;
    }
  }

  #write(member: Member, ticket: number, make: () => void): void {
    const incarnation = member.raft;
    const complete = (): void => {
      make();
      this.#later(member, incarnation, { kind: "persisted", ticket });
    };
    if (member.heldWrites === null) complete();
    else member.heldWrites.push(complete);
  }

  /**
   * Queues an input for after the current step. It is discarded if the node has crashed by then.
   */
  #later(member: Member, incarnation: Raft | null, input: Input): void {
    this.#pending.push(() => {
      if (member.raft === incarnation) this.#stepCore(member, input);
    });
  }

  #applied(member: Member): void {
    this.#later(member, member.raft, { kind: "applied", index: member.appliedIndex });
  }

  #arrive({ source, target, message }: InFlightMessage): void {
    if (this.#cuts.has(`${source} ${target}`)) return;
    const member = this.#members.get(target);
    if (member === undefined || member.raft === null) return;
    if (this.#showsMessages) {
      this.#print(`${source} → ${target} ${messageText(summarize(message))}`);
    }
    this.#step(member, { kind: "message", from: source, message });
  }

  #observe(nodeId: number, observation: CoreObservation): void {
    const { replica, starts } = this.#member(nodeId);
    const body = bodyFromCore(observation, {
      nodeId,
      machine: replica,
      nowUs: () => 0,
      tickUs: () => 0,
      stats: () => ({ lastSyncUs: 0, diskBytes: 0 }),
    });
    const stamp = { nodeId, incarnation: starts, sequence: 0, timeUs: 0 };
    const before = this.#fold.snapshot();
    this.#fold.apply({ ...stamp, body });
    if (OMITTED_OBSERVATIONS.has(body.kind)) return;
    const event = describeObservation({ ...stamp, body }, before);
    if (event === null) return;
    this.#print(`${nodeId} ${spansToText(event.words({ many: false, count: event.count }))}`);
  }

  #print(line: string): void {
    this.#output.push(line);
  }

  #member(nodeId: number): Member {
    const member = this.#members.get(nodeId);
    if (member === undefined) {
      throw new Error(`expected a node from 1 to ${this.#options.nodeCount}, got ${nodeId}`);
    }
    return member;
  }

  #running(nodeId: number): Member {
    const member = this.#member(nodeId);
    if (member.raft === null)
      throw new Error(`expected node ${nodeId} to be running, but it is down`);
    return member;
  }
}
