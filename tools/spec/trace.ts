/**
 * Validates the steps of one core, from its start to its crash. Each step is translated into the
 * actions of the specification that explain its input, its effects and its new state. The rules of
 * these actions must hold, and they must lead to the core's state.
 */
import type { Effect, HardState, Input, Message, Raft, RaftOptions } from "@raftarium/raft";
import type { Core, PendingRead } from "../../packages/raft/src/core.ts";
import {
  commandOf,
  configOf,
  entryOf,
  messageOf,
  senderOf,
  snapshotOf,
  storedStateOf,
} from "./abstraction.ts";
import { differencesOf, type StateDifference } from "./compare.ts";
import { brokenRule, variant } from "./specification.ts";
import type * as Spec from "./specification.ts";
import { ValueSet, type Variant } from "./values.ts";

/** The reason why the specification does not allow a step. */
export interface SpecMismatch {
  /** The actions of the step. If a rule is broken, it belongs to the last one. */
  readonly actions: readonly Variant[];
  readonly rule: string;
  readonly differences: readonly StateDifference[];
}

/** The rule name that is reported if the core's state differs from the specification's. */
const SAME_STATE = "the node's state is the result of its actions";

/**
 * The state that validating a step changes. It is saved so that another sequence of actions can be
 * tried for the same step.
 */
interface Position {
  node: Spec.Node;
  /**
   * The tickets of the node's writes in progress. Of a snapshot's chunks, only the last is
   * included.
   */
  tickets: readonly number[];
  hardState: HardState;
}

export class CoreTrace {
  /** The arguments of the specification's `start`. */
  readonly start: Parameters<Spec.Specification["start"]>;
  /** The actions of the last step. */
  actions: Variant[] = [];
  readonly #spec: Spec.Specification;
  readonly #core: Core;
  #at: Position;
  #brokenRule: string | null = null;

  constructor(spec: Spec.Specification, raft: Raft, options: RaftOptions) {
    const { id, directoryId = 0, preVote, leaseReads, incarnation, recovered } = options;
    // Each incarnation has its own range of request ids.
    const requestId = (incarnation - 1) * 2 ** 32;
    this.start = [
      { id, directory: directoryId, preVote, leaseReads },
      storedStateOf(options),
      requestId,
    ];
    this.#spec = spec;
    this.#core = raft.inside() as Core;
    this.#at = { node: spec.start(...this.start), tickets: [], hardState: recovered.hardState };
  }

  get node(): Spec.Node {
    return this.#at.node;
  }

  /** Checks the state in which the core has started. */
  checkStart(): SpecMismatch | null {
    return this.#verdict(true);
  }

  /** Checks the step that the core has just taken. */
  checkStep(input: Input, effects: readonly Effect[]): SpecMismatch | null {
    const before = this.#at;
    const mismatch = this.#explain(before, input, effects, "Receive");
    if (mismatch === null || input.kind !== "message") return mismatch;
    return this.#explain(before, input, effects, "Ignore") === null ? null : mismatch;
  }

  #explain(
    before: Position,
    input: Input,
    effects: readonly Effect[],
    reception: "Receive" | "Ignore",
  ): SpecMismatch | null {
    this.#at = { ...before };
    this.actions = [];
    this.#brokenRule = null;
    this.#takeInput(input, reception);
    this.#takeDecisions(input, effects);
    for (const effect of effects) this.#takeEffect(effect, input);
    this.#finishStep();
    return this.#verdict(this.node.log !== before.node.log);
  }

  #verdict(hasLogChanged: boolean): SpecMismatch | null {
    const differences = differencesOf(this.#spec, this.node, this.#core, hasLogChanged);
    const rule = this.#brokenRule ?? (differences.length > 0 ? SAME_STATE : null);
    return rule === null ? null : { actions: this.actions, rule, differences };
  }

  /** Performs an action, unless this step has already broken a rule. */
  #take(tag: string, value?: unknown): void {
    if (this.#brokenRule !== null) return;
    const action = variant(tag, value);
    this.actions.push(action);
    const { rules, node } = this.#spec.perform(this.node, action);
    this.#brokenRule = brokenRule(rules);
    if (this.#brokenRule === null) this.#at.node = node;
  }

  #takeInput(input: Input, reception: "Receive" | "Ignore"): void {
    const core = this.#core;
    switch (input.kind) {
      case "message": {
        const { from, sender, message } = input;
        // Ignore a response that reports the node's removal: its term is not adopted, and its only
        // effect is the node's exclusion.
        if (message.type === "request-vote-response" && message.removed === true) return;
        const delivery = { sender: senderOf(from, sender), message: messageOf(core.id, message) };
        return this.#take(reception, delivery);
      }
      case "persisted":
        for (const ticket of this.#at.tickets) if (ticket <= input.ticket) this.#take("Sync");
        this.#at.tickets = this.#at.tickets.filter((ticket) => ticket > input.ticket);
        return;
      case "read":
        return this.#take("BeginRead", input.id);
      case "snapshot-saved":
        if (core.snapshot?.index !== input.index || input.index <= this.node.log.base.index) return;
        return this.#take("TakeSnapshot", snapshotOf(core.snapshot));
      default:
    }
  }

  /** Performs the actions that emit no effect, and can only be inferred from the core's state. */
  #takeDecisions(input: Input, effects: readonly Effect[]): void {
    const core = this.#core;
    const isNewElection = core.term > this.node.term && core.votedFor === core.id;
    if (input.kind === "tick" || input.kind === "campaign") {
      const isPreVote =
        core.role === "pre-candidate" &&
        (this.node.role.tag !== "PreCandidate" || effects.some(isVoteRequest));
      if (isPreVote || (isNewElection && core.options.preVote)) this.#take("StartPreVote");
    }
    if (input.kind === "message") this.#takeWithdrawal(input.from, input.message);
    if (isNewElection) this.#take("StartElection");
    if (this.node.role.tag === "Candidate") {
      const hasOwnVote = core.votes.get(core.id) === true;
      if (hasOwnVote && !this.node.votes.has(core.id)) this.#take("CountOwnVote");
    }
    if (core.role === "leader" && this.node.role.tag !== "Leader") this.#take("BecomeLeader");
    if (this.node.role.tag === "Leader" && core.commitIndex > this.node.commitIndex) {
      this.#take("Commit", core.commitIndex);
    }
  }

  /** A request for a pre-vote ends this node's own pre-vote only by the tie-break or an exclusion. */
  #takeWithdrawal(rival: number, message: Message): void {
    if (message.type !== "request-vote" || !message.preVote) return;
    const { role, exclusion } = this.#core;
    const hasEnded = this.node.role.tag === "PreCandidate" && role !== "pre-candidate";
    if (!hasEnded || exclusion !== null) return;
    const logEnd = { lastTerm: message.lastLogTerm, lastIndex: message.lastLogIndex };
    this.#take("Withdraw", { rival, logEnd });
  }

  #takeEffect(effect: Effect, input: Input): void {
    const core = this.#core;
    switch (effect.kind) {
      case "send": {
        const { to, message } = effect;
        if (message.type === "read-index-response" && message.index > 0) {
          this.#confirm(to, message.requestId, message.index);
        }
        return this.#take("Send", messageOf(to, message));
      }
      case "persist": {
        this.#at.hardState = effect.hardState ?? this.#at.hardState;
        this.#at.tickets = [...this.#at.tickets, effect.ticket];
        const { term, votedFor, commitIndex } = this.#at.hardState;
        const entries = effect.entries.map(entryOf);
        // The commit index on disk is only a hint, and may exceed a log that a crash has shortened.
        const hint = effect.hardState === null ? 0 : commitIndex;
        return this.#take("Write", { term, votedFor: votedFor ?? 0, commitIndex: hint, entries });
      }
      case "persist-snapshot-chunk":
        if (!effect.done) return;
        this.#at.tickets = [...this.#at.tickets, effect.ticket];
        return this.#take("Install", snapshotOf(effect.snapshot));
      case "proposal-accepted": {
        if (input.kind !== "propose") return;
        const { data } = input.proposals.find(({ id }) => id === effect.id)!;
        return this.#take("Propose", commandOf(data));
      }
      case "configuration": {
        if (this.node.role.tag !== "Leader") return;
        const change = input.kind === "change-configuration" ? input.change : null;
        const renamed =
          change?.kind === "move" && change.isSameNode === true ? [change.nodeId] : [];
        const config = configOf(effect.configuration);
        return this.#take("Reconfigure", { config, renamed: new ValueSet(renamed) });
      }
      case "apply":
        return this.#take("Apply", effect.entries.map(entryOf));
      case "restore":
        return this.#take("Restore", snapshotOf(effect.snapshot));
      case "compact":
        // A leader may keep more entries in memory than in storage, and sends from memory.
        if (core.log.baseIndex <= this.node.log.base.index) return;
        return this.#take("Compact", core.log.baseIndex);
      case "read-ready":
        this.#confirm(core.id, effect.id, effect.index);
        return this.#take("Serve", { id: effect.id, index: effect.index });
      case "excluded":
        return this.#take("Exclude");
      default:
    }
  }

  /** Lets a leader confirm a read. A follower's reads are confirmed by the response that it gets. */
  #confirm(origin: number, id: number, index: number): void {
    if (this.node.role.tag !== "Leader") return;
    const read = this.node.reads.items.find((other) => other.origin === origin && other.id === id);
    if (read === undefined || read.index === index) return;
    this.#take("Confirm", { read, index });
  }

  #finishStep(): void {
    const core = this.#core;
    const { waiting, inflight, confirmed } = core.reads;
    for (const { id, index } of confirmed) this.#confirm(core.id, id, index);
    const isFollower = core.role === "follower" || core.role === "learner";
    const wasActive = this.node.role.tag !== "Follower" || this.node.leaderId !== 0;
    if (isFollower && core.leaderId === null && wasActive) this.#take("StepDown");
    for (const read of this.node.reads.items) {
      const isSame = ({ from, id }: PendingRead): boolean => from === read.origin && id === read.id;
      if (waiting.some(isSame) || inflight.some(isSame) || confirmed.some(isSame)) continue;
      this.#take("EndRead", read);
    }
  }
}

function isVoteRequest(effect: Effect): boolean {
  return effect.kind === "send" && effect.message.type === "request-vote";
}
