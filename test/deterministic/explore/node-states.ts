/**
 * Interns the states of individual nodes, and memoizes the transitions between them. A Raft core is
 * a pure function of its initial disk and its inputs, so a state can be rebuilt by replaying those
 * inputs. Each pair of state and input is computed only once, and the cluster search only combines
 * the ids of the interned states.
 */
import type { NodeState, Step } from "./steps.ts";
import type { Violation } from "@raftarium/checker";
import { decodeConfiguration } from "@raftarium/raft";
import type { ConfigurationChange, createRaft, Entry, Input, Message } from "@raftarium/raft";
import type { RaftOptions } from "@raftarium/raft";
import { EMPTY_DISK, applyWrite } from "./disk.ts";
import type { Disk, PendingWrite } from "./disk.ts";
import { encodeMessage, encodeNode, ignoredFields } from "./encode.ts";
import { checkDurableBeforeSend, checkTransition, checkReadIndex } from "./local-invariants.ts";
import { THREE_NEW_NODES } from "./initial-states.ts";
import type { InitialState } from "./initial-states.ts";
import { Fingerprints, IDENTITY } from "./symmetry.ts";
import type { InspectableRaft } from "./inspectable-core.ts";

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
}

/**
 * How a node state was reached: either by applying inputs to an earlier state, or by starting the
 * node from its disk contents.
 */
interface Origin {
  readonly before: number | null;
  readonly inputs: readonly Input[];
  readonly disk: Disk;
  readonly pending: readonly PendingWrite[];
}

/** The accumulated results of the step in progress. */
interface Outcome {
  readonly nodeId: number;
  readonly inputs: Input[];
  readonly pending: PendingWrite[];
  readonly sent: number[];
  readonly servedReads: number[];
  disk: Disk;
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
  readonly #ignored: ReadonlySet<string>;
  readonly #origins: Origin[] = [];
  readonly #stateNumbers = new Map<string, number>();
  readonly #messageNumbers = new Map<string, number>();
  readonly #logNumbers = new Map<string, number>();
  readonly #transitions = new Map<number, Transition>();
  readonly #changes: string[] = [];

  /** `create` must return cores whose state can be inspected (see `inspectable-core.ts`). */
  constructor(create: typeof createRaft, options: NodeOptions) {
    this.#createRaft = create;
    this.#options = options;
    this.start = options.start;
    this.#ignored = ignoredFields(this.start.changes.length > 0, this.start.leaseTicks !== null);
    this.stateFingerprints = new Fingerprints(options.start.permutations);
    this.messageFingerprints = new Fingerprints(options.start.permutations);
  }

  /** Returns the state number of a node that starts with an empty disk. */
  first(nodeId: number): number {
    return this.#start(nodeId, EMPTY_DISK);
  }

  transition(number: number, step: Step): Transition {
    const key = number * 4_194_304 + this.#codeOf(step);
    let transition = this.#transitions.get(key);
    if (transition === undefined) {
      transition = this.#computeTransition(number, step);
      this.#transitions.set(key, transition);
    }
    return transition;
  }

  #computeTransition(number: number, step: Step): Transition {
    const before = this.states[number]!;
    const { nodeId } = before;
    const { disk, pending } = this.#origins[number]!;
    if (step.kind === "crash") {
      return this.#restart(number, pending.slice(0, step.kept).reduce(applyWrite, disk));
    }
    const raft = this.#replay(number);
    const isWritten = step.kind === "persisted";
    const outcome: Outcome = {
      nodeId,
      inputs: [],
      pending: isWritten ? pending.slice(1) : [...pending],
      sent: [],
      servedReads: [],
      disk: isWritten ? applyWrite(disk, pending[0]!) : disk,
      violation: null,
    };
    const { inputs, sent, servedReads } = outcome;
    try {
      this.#feed(raft, this.#inputOf(step, pending), outcome);
    } catch (error) {
      return { to: number, sent, servedReads, violation: uncaughtError(nodeId, error) };
    }
    const { disk: diskAfter, pending: pendingAfter } = outcome;
    const origin = { before: number, inputs, disk: diskAfter, pending: pendingAfter };
    const to = this.#intern(nodeId, raft, origin);
    const violation = outcome.violation ?? checkTransition(before, this.states[to]!);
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
    return this.#intern(nodeId, raft, { before: null, inputs: [], disk, pending: [] });
  }

  /**
   * Feeds one input to the Raft core. Committed entries are applied immediately. Disk writes also
   * complete immediately unless `slowDisks` is set.
   */
  #feed(raft: InspectableRaft, input: Input, outcome: Outcome): void {
    outcome.inputs.push(input);
    let appliedIndex = 0;
    for (const effect of raft.step(input)) {
      if (effect.kind === "persist") outcome.pending.push(effect);
      else if (effect.kind === "apply") appliedIndex = effect.entries.at(-1)!.index;
      else if (effect.kind === "read-ready") {
        outcome.servedReads.push(effect.index);
        outcome.violation ??= checkReadIndex(outcome.nodeId, effect.id, effect.index);
      } else if (effect.kind === "send") {
        const { to, message } = effect;
        outcome.sent.push(this.#message(outcome.nodeId, to, message));
        outcome.violation ??= checkDurableBeforeSend(outcome.nodeId, to, message, outcome.disk);
      }
    }
    if (appliedIndex > 0) this.#feed(raft, { kind: "applied", index: appliedIndex }, outcome);
    if (this.#options.slowDisks) return;
    for (let write = outcome.pending.shift(); write; write = outcome.pending.shift()) {
      outcome.disk = applyWrite(outcome.disk, write);
      this.#feed(raft, { kind: "persisted", ticket: write.ticket }, outcome);
    }
  }

  #inputOf(step: Exclude<Step, { kind: "crash" }>, pending: readonly PendingWrite[]): Input {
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
      case "persisted":
        return { kind: "persisted", ticket: pending[0]!.ticket };
      case "request": {
        const data = Uint8Array.of(step.command);
        return { kind: "propose", proposals: [{ id: step.command, data }] };
      }
      case "read":
        return { kind: "read", id: step.floor };
    }
  }

  /** Rebuilds the core in a given state by replaying all inputs since its last start. */
  #replay(number: number): InspectableRaft {
    const played: (readonly Input[])[] = [];
    let origin = this.#origins[number]!;
    while (origin.before !== null) {
      played.push(origin.inputs);
      origin = this.#origins[origin.before]!;
    }
    const raft = this.#create(this.states[number]!.nodeId, origin.disk);
    for (const inputs of played.toReversed()) for (const input of inputs) raft.step(input);
    return raft;
  }

  #create(nodeId: number, disk: Disk): InspectableRaft {
    return this.#createRaft(optionsOf(nodeId, disk, this.#options, this.start)) as InspectableRaft;
  }

  #intern(nodeId: number, raft: InspectableRaft, origin: Origin): number {
    const { core } = raft;
    const { disk, pending } = origin;
    const { hasReads } = this.#options;
    const { leaseTicks } = this.start;
    const ignored = this.#ignored;
    const textOf = (permutation: readonly number[]): string =>
      encodeNode(core, disk, pending, { permutation, hasReads, ignored, leaseTicks });
    const text = textOf(IDENTITY);
    const known = this.#stateNumbers.get(text);
    if (known !== undefined) return known;
    const number = this.states.length;
    this.#stateNumbers.set(text, number);
    const { role, term, votedFor, leaderId, commitIndex, lastIndex } = raft.status();
    const log = raft.entries(1, lastIndex).map(entryText);
    const diskLog = disk.entries.map(entryText);
    const [logNumber, diskLogNumber] = [this.#logNumber(log), this.#logNumber(diskLog)];
    const pendingCount = pending.length;
    const withheldCount = core.withheld.length;
    const logs = { log, diskLog, logNumber, diskLogNumber, pendingCount, withheldCount };
    this.states.push({ number, nodeId, role, term, votedFor, leaderId, commitIndex, ...logs });
    this.#origins.push(origin);
    this.stateFingerprints.push(textOf);
    return number;
  }

  #message(from: number, to: number, message: Message): number {
    const text = encodeMessage(from, to, message, IDENTITY);
    const known = this.#messageNumbers.get(text);
    if (known !== undefined) return known;
    const number = this.messages.length;
    this.#messageNumbers.set(text, number);
    this.messages.push({ from, to, message });
    this.messageFingerprints.push((permutation) => encodeMessage(from, to, message, permutation));
    return number;
  }

  #codeOf(step: Step): number {
    switch (step.kind) {
      case "time-out":
        return 0;
      case "heartbeat":
        return 1;
      case "persisted":
        return 2;
      case "tick":
        return TICK;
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

function uncaughtError(nodeId: number, error: unknown): Violation {
  const explanation = `node ${nodeId} threw: ${(error as Error).message}`;
  return { invariant: "no crash of its own", explanation, nodeIds: [nodeId] };
}

/** Returns the options for a node that starts from `disk`. */
export function optionsOf(
  nodeId: number,
  disk: Disk,
  settings: CoreSettings,
  { configuration, leaseTicks }: InitialState = THREE_NEW_NODES,
): RaftOptions {
  return {
    id: nodeId,
    incarnation: 1,
    initialConfiguration: configuration,
    recovered: { hardState: disk.hardState, snapshot: null, entries: disk.entries },
    random: { integer: (_min, max) => max },
    // Election timeouts never fire by themselves: the search chooses which node times out, and
    // when.
    electionTicksMin: leaseTicks ?? 1_000_000,
    electionTicksMax: 1_000_000,
    heartbeatTicks: 1,
    preVote: settings.preVote,
    checkQuorum: leaseTicks !== null,
    leaseReads: leaseTicks !== null,
    priority: 0,
    entriesPerAppendMax: settings.entriesPerAppendMax,
    bytesPerAppendMax: 1_000_000,
    inflightAppendsMax: settings.inflightAppendsMax,
    inflightBytesMax: 1_000_000,
    uncommittedBytesMax: 1_000_000,
    snapshotChunkBytes: 1_000_000,
    trailingEntries: 1_000_000,
    observing: false,
  };
}

/**
 * Formats an entry. `2a` is the first command, in term 2. `3-` is the no-op of term 3. `3{1,2}` is
 * a configuration with voters 1 and 2, and `3{1,2|1,3}` is a joint one whose outgoing voters are 1
 * and 3.
 */
export function entryText({ term, kind, data }: Entry): string {
  if (kind === "configuration") {
    const { voters, votersOutgoing } = decodeConfiguration(data)!;
    const before = votersOutgoing.length === 0 ? "" : `|${votersOutgoing.join()}`;
    return `${term}{${voters.join()}${before}}`;
  }
  return `${term}${kind === "command" ? String.fromCharCode(96 + data[0]!) : "-"}`;
}

const TICK = 3;
const COMMANDS_FROM = 8;
const CHANGES_FROM = 40;
const TRANSFERS_FROM = 52;
const READS_FROM = 64;
const CRASHES_FROM = 192;
const MESSAGES_FROM = 256;
