/** A driver for a single core under test. The test controls the network, storage and clock. */
import {
  createRaft,
  type Configuration,
  type CoreObservation,
  type Effect,
  type Entry,
  type Input,
  type LogIndex,
  type Message,
  type NodeId,
  type Raft,
  type RaftOptions,
  type RecoveredState,
  type SnapshotMetadata,
  type Term,
} from "../src/index.ts";
import { appendResponse, vote } from "../src/testing/messages.ts";
import { createRandom } from "./random.ts";

export type EffectOf<Kind extends Effect["kind"]> = Extract<Effect, { kind: Kind }>;

export const emptyRecoveredState: RecoveredState = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  snapshot: null,
  entries: [],
};

export function voters(...ids: NodeId[]): Configuration {
  return { voters: ids, votersOutgoing: [], learners: [], addresses: {} };
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function command(index: LogIndex, term: Term, text = `${index}@${term}`): Entry {
  return { index, term, kind: "command", data: bytes(text) };
}

/** Builds a log from the term of each entry, starting at index 1, as in the paper's Figure 7. */
export function logOf(...terms: Term[]): Entry[] {
  return terms.map((term, i) => command(i + 1, term));
}

export function recovered(
  term: Term,
  entries: readonly Entry[],
  rest: Partial<RecoveredState["hardState"]> & { snapshot?: SnapshotMetadata } = {},
): RecoveredState {
  const { snapshot, ...hardState } = rest;
  return {
    hardState: { term, votedFor: null, commitIndex: 0, ...hardState },
    snapshot: snapshot ?? null,
    entries,
  };
}

/** The part of a log that is committed, and the part of that which a snapshot has replaced. */
export interface Prefix {
  readonly commitIndex?: LogIndex;
  readonly snapshotIndex?: LogIndex;
}

/** Builds the state of one of three voters from the term of each entry, compacted or not. */
export function recoveredWith(
  term: Term,
  log: readonly Term[],
  { snapshotIndex: index = 0, commitIndex = index }: Prefix,
  votedFor: NodeId | null = null,
): RecoveredState {
  const configuration = voters(1, 2, 3);
  return {
    hardState: { term, votedFor, commitIndex },
    snapshot:
      index === 0 ? null : { index, term: log[index - 1]!, configuration, configurationIndex: 0 },
    entries: logOf(...log).slice(index),
  };
}

export function optionsFor(id: NodeId, overrides: Partial<RaftOptions> = {}): RaftOptions {
  return {
    id,
    incarnation: 1,
    initialConfiguration: voters(1, 2, 3),
    recovered: emptyRecoveredState,
    random: createRandom(id),
    electionTicksMin: 10,
    electionTicksMax: 19,
    heartbeatTicks: 2,
    preVote: false,
    checkQuorum: false,
    leaseReads: false,
    priority: 0,
    entriesPerAppendMax: 64,
    bytesPerAppendMax: 1_000_000,
    inflightAppendsMax: 8,
    inflightBytesMax: 8_000_000,
    uncommittedBytesMax: 64_000_000,
    snapshotChunkBytes: 4,
    trailingEntries: 0,
    observing: false,
    ...overrides,
  };
}

export class Driver {
  readonly raft: Raft;
  readonly effects: Effect[] = [];
  /** If true, writes and applies complete immediately. */
  auto: boolean;
  private readonly tickets: number[] = [];
  private observing: boolean;
  private taken = 0;

  constructor(options: RaftOptions, auto = true) {
    const raft = createRaft(options);
    this.observing = options.observing;
    const setObserving = (observing: boolean): void => {
      this.observing = observing;
      raft.setObserving(observing);
    };
    this.raft = { ...raft, setObserving };
    this.auto = auto;
  }

  /**
   * Runs one step of the core and returns its effects. With `auto`, the result includes the effects
   * of completing the step's writes and applying its entries.
   */
  step(input: Input): Effect[] {
    const before = this.effects.length;
    this.run(input);
    return this.effects.slice(before);
  }

  receive(from: NodeId, message: Message): Effect[] {
    return this.step({ kind: "message", from, message });
  }

  propose(...texts: string[]): Effect[] {
    const proposals = texts.map((text, i) => ({ id: i + 1, data: bytes(text) }));
    return this.step({ kind: "propose", proposals });
  }

  tick(count = 1): Effect[] {
    const before = this.effects.length;
    for (let i = 0; i < count; i++) this.run({ kind: "tick" });
    return this.effects.slice(before);
  }

  /** Completes all pending writes. */
  persist(): Effect[] {
    const before = this.effects.length;
    while (this.tickets.length > 0) {
      this.run({ kind: "persisted", ticket: this.tickets.shift()! });
    }
    return this.effects.slice(before);
  }

  /** Completes the oldest pending write. */
  persistOne(): Effect[] {
    const before = this.effects.length;
    this.run({ kind: "persisted", ticket: this.tickets.shift()! });
    return this.effects.slice(before);
  }

  /** Ticks until the election timer fires. */
  timeOut(): Effect[] {
    const { electionElapsedTicks, electionTimeoutTicks } = this.raft.status();
    return this.tick(electionTimeoutTicks - electionElapsedTicks);
  }

  /** Makes the node the leader with the votes of `others`. Its messages are not delivered. */
  lead(...others: NodeId[]): this {
    this.step({ kind: "campaign" });
    this.persist();
    const { term } = this.raft.status();
    for (const from of others) {
      this.receive(from, vote(term, true));
    }
    if (this.raft.status().role !== "leader")
      throw new Error("expected the node to win the election, but it is not the leader");
    return this;
  }

  /** Returns the messages sent since the last call. */
  sent(): { to: NodeId; message: Message }[] {
    const sends = this.effects.slice(this.taken).filter((effect) => effect.kind === "send");
    this.taken = this.effects.length;
    return sends.map(({ to, message }) => ({ to, message }));
  }

  /**
   * Returns the messages of one type sent since the last call, optionally only those addressed to
   * `to`.
   */
  sentOf<Type extends Message["type"]>(type: Type, to?: NodeId) {
    return this.sent()
      .filter((sent) => sent.message.type === type && (to === undefined || sent.to === to))
      .map((sent) => sent.message as Extract<Message, { type: Type }>);
  }

  /**
   * Delivers a successful AppendEntries response in which `from` acknowledges the log up to
   * `matchIndex`.
   */
  acknowledge(from: NodeId, matchIndex: LogIndex, readRound = 0, priority = 0): Effect[] {
    return this.receive(
      from,
      appendResponse(this.raft.status().term, { matchIndex, readRound, priority }),
    );
  }

  /** The term of each entry in the log. */
  get terms(): Term[] {
    return this.raft.entries(0, Number.MAX_SAFE_INTEGER).map((entry) => entry.term);
  }

  private run(input: Input): void {
    for (const effect of this.raft.step(input)) {
      if (effect.kind === "observe" && !this.observing) {
        throw new Error(`the core emitted ${effect.observation.kind} while observing was disabled`);
      }
      this.effects.push(effect);
      if (effect.kind === "persist" || effect.kind === "persist-snapshot-chunk") {
        this.tickets.push(effect.ticket);
      }
    }
    if (!this.auto) return;
    if (this.tickets.length > 0) {
      this.run({ kind: "persisted", ticket: this.tickets.shift()! });
    }
    const { appliedIndex } = this.raft.status();
    const handedOut = this.effects.findLast(
      (effect) => effect.kind === "apply" || effect.kind === "restore",
    );
    if (handedOut?.kind === "apply") {
      const { index } = handedOut.entries.at(-1)!;
      if (index > appliedIndex) this.run({ kind: "applied", index });
    } else if (handedOut?.kind === "restore") {
      const { index } = handedOut.snapshot;
      if (index > appliedIndex) this.run({ kind: "applied", index });
    }
  }
}

export function only<Kind extends Effect["kind"]>(
  effects: readonly Effect[],
  kind: Kind,
): EffectOf<Kind>[] {
  return effects.filter((effect): effect is EffectOf<Kind> => effect.kind === kind);
}

export function messages<Type extends Message["type"]>(effects: readonly Effect[], type: Type) {
  return only(effects, "send")
    .map(({ message }) => message)
    .filter((message): message is Extract<Message, { type: Type }> => message.type === type);
}

export function observations<Kind extends CoreObservation["kind"]>(
  effects: readonly Effect[],
  kind: Kind,
) {
  return only(effects, "observe")
    .map(({ observation }) => observation)
    .filter(
      (observation): observation is Extract<CoreObservation, { kind: Kind }> =>
        observation.kind === kind,
    );
}

export function leader(overrides: Partial<RaftOptions> = {}, ...others: number[]): Driver {
  const node = new Driver(optionsFor(1, overrides)).lead(2, ...others);
  node.acknowledge(2, 1);
  node.acknowledge(3, 1);
  node.sent();
  return node;
}
