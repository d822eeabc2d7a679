/**
 * Interns the states of individual nodes, and memoizes the transitions between them. A Raft core is
 * a pure function of its initial disk and its inputs, so a state can be rebuilt by replaying those
 * inputs. Each pair of state and input is computed only once, and the cluster search only combines
 * the ids of the interned states.
 */
import type { NodeState, NodeStep } from "./steps.ts";
import type { Violation } from "@raftarium/checker";
import type {
  ConfigurationChange,
  createRaft,
  Input,
  Message,
  Raft,
  RaftOptions,
} from "@raftarium/raft";
import { UNREACHABLE_TICKS, type AbstractionRules } from "./abstractions.ts";
import { CheckedCore } from "./checked-core.ts";
import {
  EMPTY_DISK,
  SNAPSHOT_CHUNK_BYTES,
  completeWrites,
  entryText,
  latestSnapshot,
  logOnDisk,
  readChunk,
  saveSnapshot,
  storageOf,
  submitWrite,
  type Disk,
  type NodeStorage,
} from "./disk.ts";
import { encodeMessage, encodeNode } from "./encode.ts";
import {
  checkDurableBeforeSend,
  checkReadIndex,
  checkSnapshot,
  checkTransition,
} from "./local-invariants.ts";
import { THREE_NEW_NODES, type InitialState } from "./initial-states.ts";
import { Fingerprints, IDENTITY_PERMUTATION } from "./symmetry.ts";

export interface Transition {
  readonly to: number;
  readonly sent: readonly number[];
  /** The read indexes of the reads served in this transition. */
  readonly servedReads: readonly number[];
  /** The local invariant that the node violated in this transition, or null. */
  readonly violation: Violation | null;
}

export interface SentMessage {
  readonly from: number;
  readonly to: number;
  readonly message: Message;
}

export interface CoreSettings {
  readonly preVote: boolean;
  readonly entriesPerAppendMax: number;
  readonly inflightAppendsMax: number;
}

export interface NodeOptions extends CoreSettings {
  readonly slowDisks: boolean;
  readonly hasReads: boolean;
  readonly start: InitialState;
  readonly outcomesOnly?: boolean;
  /** Replaces the rules of abstractions.ts. */
  readonly rules?: AbstractionRules | undefined;
}

/**
 * How a node state was reached: either by applying inputs to an earlier state, or by starting the
 * node from its disk contents.
 */
interface Origin {
  readonly before: Origin | null;
  readonly inputs: readonly Input[];
  readonly storage: NodeStorage;
}

/** The accumulated results of the step in progress. */
interface Outcome {
  readonly nodeId: number;
  readonly inputs: Input[];
  readonly sent: number[];
  readonly servedReads: number[];
  storage: NodeStorage;
  violation: Violation | null;
}

export class NodeStates {
  readonly states: NodeState[] = [];
  readonly start: InitialState;
  readonly stateFingerprints: Fingerprints;
  /** The distinct Raft logs seen so far. A log's position in this array is its id. */
  readonly logs: (readonly string[])[] = [];
  readonly messages: SentMessage[] = [];
  readonly messageFingerprints: Fingerprints;
  readonly #createRaft: typeof createRaft;
  readonly #options: NodeOptions;
  readonly #origins: Origin[] = [];
  /** For each state, the most recent alternative origin that produced the same encoding. */
  readonly #twins = new Map<number, Origin>();
  /** Each pair of a state and a step whose transition was computed. */
  readonly #computed: (readonly [number: number, step: NodeStep])[] = [];
  readonly #stateNumbers = new Map<string, number>();
  readonly #messageNumbers = new Map<string, number>();
  readonly #logNumbers = new Map<string, number>();
  readonly #transitions = new Map<number, Transition>();
  readonly #changes: string[] = [];

  constructor(create: typeof createRaft, options: NodeOptions) {
    this.#createRaft = create;
    this.#options = options;
    this.start = options.start;
    this.stateFingerprints = new Fingerprints(options.start.permutations);
    this.messageFingerprints = new Fingerprints(options.start.permutations);
  }

  /** Returns the state number of a node that starts with an empty disk. */
  first(nodeId: number): number {
    return this.#start(nodeId, EMPTY_DISK);
  }

  transition(number: number, step: NodeStep): Transition {
    const key = number * 4_194_304 + this.#codeOf(step);
    let transition = this.#transitions.get(key);
    if (transition === undefined) {
      transition = this.#computeTransition(number, this.#origins[number]!, step);
      this.#computed.push([number, step]);
      this.#transitions.set(key, transition);
    }
    return transition;
  }

  /**
   * Tests the encoding. Each step is repeated on another core that had the same encoding, and must
   * have the same result. Returns a description of the first difference, or null.
   */
  findAmbiguity(): string | null {
    const twins = new Map(this.#twins);
    for (const [number, step] of this.#computed) {
      const twin = twins.get(number);
      if (twin === undefined) continue;
      const repeated = this.#computeTransition(number, twin, step);
      if (summarize(repeated) === summarize(this.transition(number, step))) continue;
      const { nodeId, role, term } = this.states[number]!;
      return (
        `two states of node ${nodeId} (${role} of term ${term}) have the same encoding, but the step ` +
        `"${step.kind}" has different results in them; correct the rules in abstractions.ts`
      );
    }
    return null;
  }

  #computeTransition(number: number, from: Origin, step: NodeStep): Transition {
    const before = this.states[number]!;
    const { nodeId } = before;
    const { storage } = from;
    if (step.kind === "crash")
      return this.#restart(number, completeWrites(storage, step.kept).disk);
    const core = this.#replay(nodeId, from);
    const outcome: Outcome = {
      nodeId,
      inputs: [],
      sent: [],
      servedReads: [],
      storage,
      violation: null,
    };
    const { inputs, sent, servedReads } = outcome;
    try {
      if (step.kind === "persisted") this.#completeWrite(core, outcome);
      else if (step.kind === "snapshot") this.#takeSnapshot(core, before.commitIndex, outcome);
      else this.#feed(core, this.#inputOf(step), outcome);
    } catch (error) {
      return { to: number, sent, servedReads, violation: uncaughtError(nodeId, error) };
    }
    const to = this.#intern(nodeId, core.raft, { before: from, inputs, storage: outcome.storage });
    const internal = this.#options.outcomesOnly === true ? null : core.violation;
    const violation = outcome.violation ?? internal ?? checkTransition(before, this.states[to]!);
    return { to, sent, servedReads, violation };
  }

  #restart(number: number, disk: Disk): Transition {
    const { nodeId } = this.states[number]!;
    try {
      return { to: this.#start(nodeId, disk), sent: [], servedReads: [], violation: null };
    } catch (error) {
      return { to: number, sent: [], servedReads: [], violation: uncaughtError(nodeId, error) };
    }
  }

  #start(nodeId: number, disk: Disk): number {
    const raft = this.#create(nodeId, disk);
    return this.#intern(nodeId, raft, { before: null, inputs: [], storage: storageOf(disk) });
  }

  /**
   * Feeds one input to the Raft core. The state machine and snapshot reads respond immediately, and
   * so do disk writes unless `slowDisks` is set.
   */
  #feed(core: CheckedCore, input: Input, outcome: Outcome): void {
    const { nodeId } = outcome;
    outcome.inputs.push(input);
    const responses: Input[] = [];
    for (const effect of core.step(input, outcome.storage.disk)) {
      if (effect.kind === "persist" || effect.kind === "persist-snapshot-chunk") {
        outcome.storage = submitWrite(outcome.storage, effect);
        outcome.violation ??= checkSnapshot(nodeId, latestSnapshot(outcome.storage));
      } else if (effect.kind === "apply") {
        responses.push({ kind: "applied", index: effect.entries.at(-1)!.index });
      } else if (effect.kind === "restore") {
        responses.push({ kind: "applied", index: effect.snapshot.index });
      } else if (effect.kind === "read-snapshot-chunk") {
        responses.push(readChunk(outcome.storage.disk, effect));
      } else if (effect.kind === "read-ready") {
        outcome.servedReads.push(effect.index);
        outcome.violation ??= checkReadIndex(nodeId, effect.id, effect.index);
      } else if (effect.kind === "send") {
        const { to, message } = effect;
        outcome.sent.push(this.#message(nodeId, to, message));
        outcome.violation ??= checkDurableBeforeSend(nodeId, to, message, outcome.storage.disk);
      }
    }
    for (const response of responses) this.#feed(core, response, outcome);
    if (this.#options.slowDisks) return;
    while (outcome.storage.pending.length > 0) this.#completeWrite(core, outcome);
  }

  #completeWrite(core: CheckedCore, outcome: Outcome): void {
    const { ticket } = outcome.storage.pending[0]!;
    outcome.storage = completeWrites(outcome.storage, 1);
    this.#feed(core, { kind: "persisted", ticket }, outcome);
  }

  #takeSnapshot(core: CheckedCore, index: number, outcome: Outcome): void {
    // A node that has just restarted has not applied its committed entries yet.
    const metadata = core.raft.snapshotMetadata(index);
    if (metadata === null) return;
    outcome.storage = saveSnapshot(outcome.storage, metadata);
    outcome.violation ??= checkSnapshot(outcome.nodeId, outcome.storage.disk.snapshot);
    this.#feed(core, { kind: "snapshot-saved", index }, outcome);
  }

  #inputOf(step: Exclude<NodeStep, { kind: "crash" | "persisted" | "snapshot" }>): Input {
    switch (step.kind) {
      case "deliver": {
        const { from, message } = this.messages[step.message]!;
        return { kind: "message", from, message };
      }
      case "time-out":
        return { kind: "campaign" };
      case "heartbeat":
      case "tick":
        return { kind: "tick" };
      case "change":
        return { kind: "change-configuration", id: 0, change: step.change };
      case "transfer":
        return { kind: "transfer-leadership", to: step.to };
      case "request": {
        const data = Uint8Array.of(step.command);
        return { kind: "propose", proposals: [{ id: step.command, data }] };
      }
      case "read":
        return { kind: "read", id: step.floor };
    }
  }

  /** Rebuilds the core in a given state by replaying all inputs since its last start. */
  #replay(nodeId: number, origin: Origin): CheckedCore {
    const played: (readonly Input[])[] = [];
    for (; origin.before !== null; origin = origin.before) played.push(origin.inputs);
    const core = new CheckedCore(this.#create(nodeId, origin.storage.disk));
    for (const inputs of played.toReversed()) for (const input of inputs) core.replay(input);
    return core;
  }

  #create(nodeId: number, disk: Disk): Raft {
    return this.#createRaft(raftOptionsOf(nodeId, disk, this.#options, this.start));
  }

  #intern(nodeId: number, raft: Raft, origin: Origin): number {
    const core = raft.inside() as { readonly withheld: readonly unknown[] };
    const { storage } = origin;
    const { hasReads, rules } = this.#options;
    const textOf = (permutation: readonly number[]): string =>
      encodeNode(core, storage, { permutation, hasReads, rules });
    const text = textOf(IDENTITY_PERMUTATION);
    const known = this.#stateNumbers.get(text);
    if (known !== undefined) {
      this.#twins.set(known, origin);
      return known;
    }
    const number = this.states.length;
    this.#stateNumbers.set(text, number);
    const { role, term, votedFor, leaderId, commitIndex, lastIndex } = raft.status();
    const entries = raft.entries(1, lastIndex).map(entryText);
    const compacted = latestSnapshot(storage)?.log ?? [];
    const log = [...compacted.slice(0, lastIndex - entries.length), ...entries];
    const diskLog = logOnDisk(storage.disk);
    const [logNumber, diskLogNumber] = [this.#logNumber(log), this.#logNumber(diskLog)];
    const pendingCount = storage.pending.length;
    const withheldCount = core.withheld.length;
    const logs = {
      log,
      diskLog,
      snapshotIndex: compacted.length,
      logNumber,
      diskLogNumber,
      pendingCount,
      withheldCount,
    };
    this.states.push({ number, nodeId, role, term, votedFor, leaderId, commitIndex, ...logs });
    this.#origins.push(origin);
    this.stateFingerprints.push(textOf);
    return number;
  }

  #message(from: number, to: number, message: Message): number {
    const text = encodeMessage(from, to, message, IDENTITY_PERMUTATION);
    const known = this.#messageNumbers.get(text);
    if (known !== undefined) return known;
    const number = this.messages.length;
    this.#messageNumbers.set(text, number);
    this.messages.push({ from, to, message });
    this.messageFingerprints.push((permutation) => encodeMessage(from, to, message, permutation));
    return number;
  }

  #codeOf(step: NodeStep): number {
    switch (step.kind) {
      case "time-out":
        return 0;
      case "heartbeat":
        return 1;
      case "persisted":
        return 2;
      case "tick":
        return TICK;
      case "snapshot":
        return SNAPSHOT;
      case "change":
        return CHANGES_FROM + this.#changeNumber(step.change);
      case "transfer":
        return TRANSFERS_FROM + step.to;
      case "request":
        return COMMANDS_FROM + step.command;
      case "read":
        return READS_FROM + step.floor;
      case "crash":
        return CRASHES_FROM + step.kept;
      case "deliver":
        return MESSAGES_FROM + step.message;
    }
  }

  /**
   * Returns an id for a membership change based on its content, because the setup steps may use
   * changes that the search itself never requests.
   */
  #changeNumber(change: ConfigurationChange): number {
    const text = JSON.stringify(change);
    if (!this.#changes.includes(text)) this.#changes.push(text);
    return this.#changes.indexOf(text);
  }

  #logNumber(log: readonly string[]): number {
    const text = log.join(" ");
    const known = this.#logNumbers.get(text);
    if (known !== undefined) return known;
    const number = this.logs.length;
    this.#logNumbers.set(text, number);
    this.logs.push(log);
    return number;
  }
}

function summarize({ to, sent, servedReads, violation }: Transition): string {
  const sorted = sent.toSorted((left, right) => left - right);
  return JSON.stringify([to, sorted, servedReads, violation?.invariant]);
}

function uncaughtError(nodeId: number, error: unknown): Violation {
  const explanation = `node ${nodeId} threw: ${(error as Error).message}`;
  return { invariant: "no crash of its own", explanation, nodeIds: [nodeId] };
}

/** Returns the options for a node that starts from `disk`. */
export function raftOptionsOf(
  nodeId: number,
  disk: Disk,
  settings: CoreSettings,
  { configuration, clock, preVoteTieBreak }: InitialState = THREE_NEW_NODES,
): RaftOptions {
  return {
    id: nodeId,
    incarnation: 1,
    initialConfiguration: configuration,
    recovered: { ...disk, snapshot: disk.snapshot?.metadata ?? null },
    // Election timeouts never fire by themselves: the search chooses which node times out, and
    // when.
    random: { integer: () => UNREACHABLE_TICKS },
    electionTicksMin: clock?.electionTicksMin ?? UNREACHABLE_TICKS,
    electionTicksMax: clock?.electionTicksMax ?? UNREACHABLE_TICKS,
    heartbeatTicks: 1,
    preVote: settings.preVote,
    preVoteTieBreak,
    checkQuorum: clock !== null,
    leaseReads: clock?.leaseReads === true,
    priority: 0,
    entriesPerAppendMax: settings.entriesPerAppendMax,
    bytesPerAppendMax: 1_000_000,
    inflightAppendsMax: settings.inflightAppendsMax,
    inflightBytesMax: 1_000_000,
    uncommittedBytesMax: 1_000_000,
    snapshotChunkBytes: SNAPSHOT_CHUNK_BYTES,
    trailingEntries: 0,
    observing: false,
  };
}

const TICK = 3;
const SNAPSHOT = 4;
const COMMANDS_FROM = 8;
const CHANGES_FROM = 40;
const TRANSFERS_FROM = 52;
const READS_FROM = 64;
const CRASHES_FROM = 192;
const MESSAGES_FROM = 256;
