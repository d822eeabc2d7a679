/**
 * Checks walkthroughs against the simulator's Raft cores, without using any observation. Each
 * decision needs a witness: a step of that node's core that did what the text says, with the values
 * that the walkthrough shows. The witnesses must be in the order of the walkthrough's steps.
 */
import { nodeById, summarize, type MessageSummary } from "@raftarium/observer";
import { createRaft, type Raft, type RaftStatus } from "@raftarium/raft";
import type { Operand } from "../rules/evidence.ts";
import type { TimedDecision } from "../walkthrough/decision.ts";
import type { Walkthrough } from "../walkthrough/index.ts";

interface CoreState extends RaftStatus {
  /** The term of each entry, by index. */
  readonly terms: readonly (number | null)[];
}

interface CoreStep {
  /** The position among the steps of all cores. */
  readonly order: number;
  readonly before: CoreState;
  readonly after: CoreState;
  readonly input: { readonly from: number; readonly message: MessageSummary } | null;
  /** The messages that the step produced, and the positions at which they were sent. */
  readonly sent: {
    readonly to: number;
    readonly message: MessageSummary;
    readonly refusal: string | undefined;
    order: number;
  }[];
  /** The indexes of the entries that the step handed to the state machine. */
  readonly applied: readonly number[];
  readonly readRounds: ReadonlyMap<number, number>;
  readonly cluster: ReadonlyMap<number, CoreState>;
}

const replyOf = ({ sent, input }: CoreStep) =>
  sent.find(
    ({ to, message }) => to === input?.from && message.reply && message.kind === input.message.kind,
  );
const replied = (step: CoreStep, success: boolean) => replyOf(step)?.message.success === success;
const progressOf = ({ progress }: CoreState, id?: number) => progress.find((p) => p.nodeId === id);
const isLeader = ({ after }: CoreStep) => after.role === "leader";
const crosses = (step: CoreStep, field: "lastIndex" | "commitIndex" | "appliedIndex", n: number) =>
  step.before[field] < n && n <= step.after[field];

/** The effect that each action claims, given the numbers in its text. */
const ACTIONS: readonly [RegExp, (step: CoreStep, a: number, b?: number) => boolean][] = [
  [
    /asks for PreVotes/,
    (s) =>
      s.sent.some(({ message: m }) => m.kind === "pre-vote" && !m.reply) ||
      s.after.term > s.before.term,
  ],
  [
    /starts term/,
    ({ before, after }, t) => before.term < t && after.term === t && after.votedFor === after.id,
  ],
  [/^wins the/, (s, term) => s.before.role !== "leader" && isLeader(s) && s.after.term === term],
  [/^would vote/, (s, id) => s.input?.from === id && replied(s, true)],
  [
    /^withdraws/,
    (s, id) =>
      s.input?.from === id &&
      replied(s, true) &&
      s.before.role === "pre-candidate" &&
      s.after.role !== s.before.role,
  ],
  [/^votes for/, (s, id, t) => replied(s, true) && s.after.votedFor === id && s.after.term === t],
  [/^refuses|^rejects/, (s) => replied(s, false)],
  [
    /^stores/,
    (s, first, last = first) => s.before.lastIndex === first - 1 && s.after.lastIndex === last,
  ],
  [
    /^deletes/,
    ({ before, after }, first, last = first) =>
      before.lastIndex === last && before.terms[first] !== after.terms[first],
  ],
  [/^installs/, ({ before, after }) => after.snapshotIndex > before.snapshotIndex],
  [/^appends|joint consensus/, (s, index) => isLeader(s) && crosses(s, "lastIndex", index)],
  [/^cannot commit/, (s, index) => isLeader(s) && s.after.commitIndex < index],
  [/^commits/, (s, index) => s.before.role === "leader" && crosses(s, "commitIndex", index)],
  [/^knows that/, ({ after }, index) => after.commitIndex >= index],
  [/^learns that/, (s, index) => !isLeader(s) && crosses(s, "commitIndex", index)],
  [/^applies/, (s, first, last = first) => s.applied.includes(last)],
  [/^skips the duplicate/, (s, index) => s.applied.includes(index)],
  [/^resets/, ({ after }, index) => after.snapshotIndex === index && after.appliedIndex === index],
  [/^reports that/, ({ after }, index) => after.appliedIndex >= index],
  [
    /^holds the read until/,
    ({ after }, index) => after.commitIndex < index && after.terms.indexOf(after.term) === index,
  ],
  [/^steps down and/, (s) => s.before.role === "leader" && s.before.term < s.after.term],
  [
    /^ignores/,
    ({ input, after, sent }) => sent.length === 0 && after.term < (input?.message.term ?? 0),
  ],
  [/^makes/, ({ after }) => after.role.endsWith("candidate")],
  [
    /^steps down|^gives up|^becomes a follower/,
    ({ before, after }) => before.role !== after.role && after.leaderId === null,
  ],
  [
    /^follows/,
    ({ before, after }, id) =>
      after.leaderId === id && (before.leaderId !== id || before.term < after.term),
  ],
  [
    /^lowers/,
    (s, next, id) => s.input?.from === id && (progressOf(s.before, id)?.nextIndex ?? 0) > next,
  ],
  [/^starts sending its snapshot/, ({ after }, id) => progressOf(after, id)?.state === "snapshot"],
  [
    /^asks node/,
    ({ sent }, id) => sent.some(({ to, message }) => to === id && message.kind === "read-index"),
  ],
  [
    /^confirms/,
    (s, id) =>
      s.after.leaderId === id && replyOf(s)?.message.readRound === s.input?.message.readRound,
  ],
  [/^asks whether/, (s) => isLeader(s) && s.after.terms[s.after.commitIndex] === s.after.term],
  [/^allows the read/, (s, index) => s.before.role === "leader" && s.after.commitIndex >= index],
  [/^receives the read index/, ({ input }, index) => input?.message.matchIndex === index],
];

/** These actions happen between the steps of a core, so only their values have a witness. */
const OUTSIDE_THE_CORE =
  /^(forwards|holds the (read|write)$|responds|ends the|crashes|stops|is paused|does not receive|lacks a majority)/;

const node = (id: number | null) => (id === null ? "none" : `node ${id}`);

/** Returns the true value of an operand. */
function trueValueOf({ name, value, nodeIds }: Operand, step: CoreStep, action: string): unknown {
  const { before, after, input } = step;
  const number = Number(/\d+/.exec(name)?.[0]);
  switch (name.replaceAll(/\d+/g, "N")) {
    case "lastLogIndex":
    case "prevLogIndex":
    case "lastIncludedIndex":
      return input?.message.prevLogIndex;
    case "lastLogTerm":
    case "prevLogTerm":
      return input?.message.prevLogTerm;
    case "request's term":
    case "message's term":
      return input?.message.term;
    case "candidateId":
      return node(input?.from ?? null);
    case "rival's id":
      return input?.from;
    case "own id":
      return before.id;
    case "currentTerm":
      return before.term;
    case "last term":
      return before.lastTerm;
    case "last index":
      return before.lastIndex;
    case "leaderCommit":
      return input?.message.leaderCommit;
    case "previous commitIndex":
      return before.commitIndex;
    case "commitIndex":
      return (action.startsWith("applies") ? after : before).commitIndex;
    case "previous lastApplied":
    case "lastApplied":
      return before.appliedIndex;
    case "first index in the log":
      return after.firstIndex;
    case "earlier vote in term N":
      return node(before.term === number ? before.votedFor : null);
    case "term of entry N":
      return before.terms[number] ?? after.terms[number];
    case "term of new entry N":
      return after.terms[number];
    case "nextIndex for node N":
      return progressOf(after, number)?.nextIndex;
    default:
      return trueCountOf({ name, value, nodeIds }, step, action);
  }
}

/** Returns the true value of an operand that counts nodes, or false if it lists the wrong ones. */
function trueCountOf({ name, value, nodeIds }: Operand, step: CoreStep, action: string): unknown {
  const { before, after, input, cluster } = step;
  const number = Number(/\d+/.exec(name)?.[0]);
  const index = Number(/\d+/.exec(action)?.[0]);
  const { voters, votersOutgoing } = before.configuration;
  /** Returns the count if the operand lists exactly the voters of one set that pass the test. */
  const counting = (test: (id: number) => boolean) =>
    [voters, votersOutgoing].some((set) => set.filter(test).join() === nodeIds.join()) &&
    nodeIds.length;
  const answered = (id: number, success: boolean) =>
    input?.from === id && input.message.success === success;
  switch (name.replaceAll(/\d+/g, "N")) {
    case "votes in term N":
    case "PreVotes":
      return counting(
        (id) =>
          before.votesGranted.includes(id) ||
          answered(id, true) ||
          (id === after.id && isLeader(step) && input === null),
      );
    case "votes that are still possible":
      return counting((id) => !before.votesRejected.includes(id) && !answered(id, false));
    case "votes for node N":
      return counting(
        (id) => cluster.get(id)?.term === index && cluster.get(id)?.votedFor === number,
      );
    case "known copies (matchIndex)": {
      const stored = (id: number) =>
        id === after.id
          ? after.durableIndex
          : Math.max(
              progressOf(before, id)?.matchIndex ?? 0,
              answered(id, true) ? input!.message.matchIndex : 0,
            );
      return counting((id) => stored(id) >= Math.max(index, after.commitIndex));
    }
    case "confirmations": {
      const round = input?.message.readRound || Infinity;
      return counting(
        (id) => id === after.id || id === input?.from || (step.readRounds.get(id) ?? 0) >= round,
      );
    }
    // These repeat a number from the text of an action.
    case "index of the no-op":
    case "read index":
      return value;
    default:
      return (
        name.startsWith("majority") &&
        (name.includes("old") ? votersOutgoing : voters).length === number &&
        Math.ceil((number + 1) / 2)
      );
  }
}

const REFUSALS: Readonly<Record<string, RegExp>> = {
  "hears-leader": / leader$/,
  "has-voted": /already voted/,
  "longer-log": /'s log /,
};

/** Returns false if a refusal gives another reason than the voter's reply. */
function hasReason({ action, reason = "" }: TimedDecision, step: CoreStep): boolean {
  return (
    !action.startsWith("refuse") || REFUSALS[replyOf(step)?.refusal ?? ""]?.test(reason) === true
  );
}

/** Returns false if the step's log would mark another matchIndex than the leader has. */
function hasProgress(
  { nodeId, view, progressOf: peers }: TimedDecision,
  { after }: CoreStep,
): boolean {
  return nodeById(view, nodeId)!
    .progress.filter(({ peerId }) => peers === "all" || peers === peerId)
    .every(
      ({ peerId, matchIndex }) =>
        (progressOf(after, peerId)?.matchIndex ?? matchIndex) === matchIndex,
    );
}

export class WalkthroughTruth {
  readonly #steps: CoreStep[] = [];
  /** The term of each committed entry, by index. */
  readonly committedTerms: (number | null)[] = [];

  steppingId = 0;

  readonly createRaft: typeof createRaft = (options) => {
    const raft = createRaft(options);
    const core = raft.inside() as Inside;
    let state = stateOf(raft, core);
    const produced = new WeakMap<object, CoreStep["sent"][number]>();
    const step: Raft["step"] = (input) => {
      this.steppingId = options.id;
      const [before, order, effects] = [state, this.#steps.length, raft.step(input)];
      state = stateOf(raft, core, before);
      const sends = effects.filter((effect) => effect.kind === "send");
      const sent = [...sends, ...core.withheld].flatMap(({ to, message }) => {
        if (produced.has(message) && summarize(message).reply) return [];
        const refusal = "refusal" in message ? message.refusal?.why : undefined;
        return produced
          .set(message, { to, message: summarize(message), refusal, order })
          .get(message)!;
      });
      for (const { message } of sends) produced.get(message)!.order = order;
      for (let index = before.commitIndex; index <= state.commitIndex; index += 1)
        this.committedTerms[index] ??= state.terms[index] ?? null;
      this.#steps.push({
        order,
        before,
        after: state,
        input: input.kind === "message" ? { ...input, message: summarize(input.message) } : null,
        sent,
        applied: effects
          .flatMap((each) => (each.kind === "apply" ? each.entries : []))
          .map(({ index }) => index),
        readRounds: new Map([...core.peers].map(([id, { readRound }]) => [id, readRound])),
        cluster: new Map(this.#steps.at(-1)?.cluster).set(state.id, state),
      });
      return effects;
    };
    return { ...raft, step };
  };

  /** Returns a problem for each decision that has no witness, or only one that is out of order. */
  problemsOf({ steps }: Walkthrough): readonly string[] {
    const problems: string[] = [];
    const lastOrders = new Map<number, number>();
    let stepOrder = 0;
    for (const { decisions, title } of steps) {
      for (const decision of decisions) {
        const { nodeId, isOutcome } = decision;
        const action = decision.action.replaceAll(/\{(.*?)\|.*?\}/gu, "$1");
        // A step takes the place of its last decision. A follower applies entries before it replies.
        const isLast = decision === decisions.at(-1);
        const isEarly = isOutcome === true && action.startsWith("applies");
        const from = isEarly ? 0 : isLast ? stepOrder : (lastOrders.get(nodeId) ?? 0);
        const order = this.#witnessOf(decision, action, from);
        if (order === undefined) {
          const flaw =
            this.#witnessOf(decision, action, 0) === undefined ? "false" : "out of order";
          problems.push(
            `${flaw} for node ${nodeId}: ${title} ${JSON.stringify(decision.comparisons)}`,
          );
          continue;
        }
        lastOrders.set(nodeId, order);
        stepOrder = Math.max(stepOrder, order);
      }
    }
    return problems;
  }

  #witnessOf(decision: TimedDecision, action: string, from: number): number | undefined {
    const { nodeId, comparisons = [], messages = [] } = decision;
    const [a, b] = (action.match(/\d+/g) ?? []).map(Number);
    const claim = ACTIONS.find(([pattern]) => pattern.test(action))?.[1];
    if (messages.some(({ target }) => target !== nodeId)) return undefined;
    const request =
      /^(would|votes|refuses|rejects|stores|deletes|installs|confirms)/.test(action) ||
      comparisons[0]?.left.name === "request's term";
    const hasValues = (step: CoreStep) =>
      hasReason(decision, step) &&
      hasProgress(decision, step) &&
      comparisons
        .flatMap(({ left, right }) => [left, right])
        .every((each) => trueValueOf(each, step, action) === each.value);
    if (OUTSIDE_THE_CORE.test(action)) {
      // A message can be lost before its receiver has a core.
      if (comparisons.length === 0) return from;
      return this.#steps.slice(from).find((step) => {
        const state = step.cluster.get(nodeId);
        return state !== undefined && hasValues({ ...step, before: state, after: state });
      })?.order;
    }
    // A reply can be sent later than the step that produced it.
    for (const step of this.#steps.slice(request ? 0 : from)) {
      if (step.after.id !== nodeId || claim?.(step, a!, b) !== true) continue;
      const order = request ? (replyOf(step)?.order ?? -1) : step.order;
      if (order < from || !hasValues(step)) continue;
      if (!request || JSON.stringify(step.input?.message) === JSON.stringify(messages[0]?.message))
        return order;
    }
    return undefined;
  }
}

/** The parts of a core that its status omits. */
interface Inside {
  readonly log: { term(index: number): number | null };
  readonly withheld: readonly { to: number; message: Parameters<typeof summarize>[0] }[];
  readonly peers: ReadonlyMap<number, { readonly readRound: number }>;
}

function stateOf(raft: Raft, { log }: Inside, before?: CoreState): CoreState {
  const status = raft.status();
  const { lastIndex, lastTerm } = status;
  const isSame = before?.lastIndex === lastIndex && before.lastTerm === lastTerm;
  const terms = isSame
    ? before.terms
    : Array.from({ length: lastIndex + 1 }, (_, at) => log.term(at));
  return { ...status, terms };
}
