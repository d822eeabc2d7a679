/** Follows one log entry from its leader until it is committed, or overwritten and deleted. */
import { entryAt, leaderOf, nodeById, termAt, type BodyOf } from "@raftarium/observer";
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { check, majorityOf, mark, operand, receivedFrom } from "../rules/evidence.ts";
import { describeAppend, formatCommitReason } from "../rules/state-changes.ts";
import type { Moment } from "./decision.ts";
import { replyDecision } from "./replies.ts";
import { leadershipChange, lossOf } from "./roles.ts";

export class FollowedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  fate: "open" | "committed" | "overwritten" = "open";
  /** For each leader's term, the index whose commit decides the entry's fate. */
  readonly #decisive = new Map<Term, LogIndex>();
  readonly #unreached = new Set<NodeId>();

  constructor(index: LogIndex, term: Term) {
    this.index = index;
    this.term = term;
    this.#decisive.set(term, index);
  }

  take(moment: Moment): Decision | null {
    const { body, before, request } = moment;
    if (this.fate === "committed") return null;
    if (request !== undefined) return this.#reply(moment);
    if (this.fate !== "open") return null;
    switch (body.kind) {
      case "message-dropped":
        return this.#loss(moment, body);
      case "log-appended":
        return before.role === "leader" ? this.#laterAppend(moment, body) : null;
      case "progress-changed":
        return this.#acknowledgment(moment, body);
      case "commit-advanced":
        return body.commitIndex < this.index ? null : this.#commit(moment, body);
      default:
        return before.term < this.term ? null : leadershipChange(moment);
    }
  }

  #reply(moment: Moment): Decision | null {
    const { message, receiver, replaced } = moment.request!;
    const { kind, term, prevLogIndex, entryCount } = message;
    const isDeleted =
      termAt(receiver, this.index) === this.term &&
      (kind === "snapshot" || (replaced?.index ?? Infinity) <= this.index);
    if (isDeleted) return replyDecision(moment);
    const index = this.#decisive.get(term) ?? 0;
    const isCarried = prevLogIndex < index && index <= prevLogIndex + entryCount;
    const decision = this.fate === "open" && isCarried ? replyDecision(moment) : null;
    if (decision === null) return null;
    // A later leader's own entry at the followed index must not read as the followed entry.
    const isRival = term !== this.term && index === this.index;
    const action =
      isRival && decision.rule === "consistency-check"
        ? decision.action.replace(`entry ${index}`, `the new leader's entry ${index}`)
        : decision.action;
    return { ...decision, action, series: `${decision.series} ${index}` };
  }

  #loss(moment: Moment, body: BodyOf<"message-dropped">): Decision | null {
    const { term, prevLogIndex, entryCount } = body.message;
    const isCarried = prevLogIndex < this.index && this.index <= prevLogIndex + entryCount;
    if (term !== this.term || !isCarried || this.#unreached.has(body.target)) return null;
    this.#unreached.add(body.target);
    const entries = [body.id.source, body.target].map((nodeId) => ({ nodeId, index: this.index }));
    const loss = lossOf(moment, body, `entry ${this.index}`);
    return { ...loss, entries, isInferred: true };
  }

  /** Describes the first entry that a later leader appends at or after the followed index. */
  #laterAppend({ nodeId, view, before }: Moment, body: BodyOf<"log-appended">): Decision | null {
    const entry = body.entries.find(
      ({ index, kind }) => index === this.index || (index > this.index && kind === "no-op"),
    );
    if (!entry || before.term < this.term || this.#decisive.has(before.term)) return null;
    const { index, term, kind } = entry;
    this.#decisive.set(term, index);
    const ownTerm = termAt(nodeById(view, nodeId)!, this.index);
    if (ownTerm === null) return null;
    const common: Decision = {
      ...describeAppend(nodeId, kind === "no-op" ? "a no-op" : "another command", entry),
      entries: [index, this.index].map((each) => ({ nodeId, index: each })),
      isInferred: true,
    };
    if (ownTerm !== this.term) {
      const reason = `${kind === "no-op" ? ", as every new leader does to commit earlier entries" : ""}; its log lacks entry ${this.index} of term ${this.term}, so two different entries have that index`;
      const holders = view.nodes.filter((node) => entryAt(node, this.index) !== undefined);
      const entries = holders.map((node) => ({ nodeId: node.nodeId, index: this.index }));
      return { ...common, reason, rule: kind === "no-op" ? "no-op" : "leader-append", entries };
    }
    return {
      ...common,
      reason: `: it has entry ${this.index} of term ${this.term}, but may commit that only together with an entry of its own term`,
      rule: "commit-current-term",
    };
  }

  #acknowledgment(moment: Moment, { progress }: BodyOf<"progress-changed">): Decision | null {
    const { nodeId, before } = moment;
    const { index } = this;
    const peers = before.progress.flatMap((each) => (each.matchIndex >= index ? each.peerId : []));
    const isNew = progress.matchIndex >= index && !peers.includes(progress.peerId);
    if (before.term !== this.term || !isNew) return null;
    const holders = [...peers, progress.peerId, ...(before.durableIndex >= index ? [nodeId] : [])];
    // Changed code may wait for something other than a majority.
    const isCorrect = before.bug === undefined;
    return {
      ...copiesOf(moment, index, holders),
      action: `${isCorrect ? "cannot commit" : "has not committed"} entry ${index} yet`,
      reason: isCorrect ? ", because it does not know of a majority that has stored it" : "",
      rule: "commit-majority",
      code: "await-majority",
      series: `copies ${index}`,
      isCount: true,
      isInferred: true,
    };
  }

  #commit(moment: Moment, { commitIndex, quorum }: BodyOf<"commit-advanced">): Decision | null {
    const { nodeId, before } = moment;
    const { index } = this;
    // A busy leader reports its commit after its followers, but only it knows the majority.
    const leader = leaderOf(moment.view);
    if (leader?.nodeId === before.leaderId && leader.commitIndex < index) return null;
    const lastTerm = entryAt(before, commitIndex)?.term;
    // Under load the view may lack the entry. A later entry of its term implies it (Log Matching).
    const term = entryAt(before, index)?.term ?? (lastTerm === this.term ? lastTerm : undefined);
    if (term === undefined) return null;
    this.fate = term === this.term ? "committed" : "overwritten";
    const entry = `${term === this.term ? "" : "a different "}entry ${index}`;
    const loss = `, so the entry of term ${this.term} at that index can never be committed`;
    if (quorum === undefined || before.commitIndex >= index) {
      return {
        action: `knows that ${entry} is committed`,
        reason: term === this.term ? "" : loss,
        rule: before.role === "leader" ? "commit-majority" : "follow-commit",
        mark: mark("committed"),
        entries: [{ nodeId, index }],
      };
    }
    const copies = copiesOf(moment, commitIndex, quorum.acknowledgedBy);
    const later = commitIndex === index ? "" : `entry ${commitIndex}, and with it `;
    const own = compareWithCurrentTerm(nodeId, commitIndex, lastTerm ?? before.term, before.term);
    const isJoint = quorum.votersOutgoing.length > 0;
    const withoutCount = {
      action: `commits ${entry}`,
      reason:
        term === this.term
          ? ", because a majority has stored it or a later entry of the leader's term"
          : loss,
      mark: mark("committed"),
      comparisons: [],
      messages: [],
    };
    return {
      ...copies,
      action: `commits ${later}${entry}`,
      reason:
        term === this.term
          ? formatCommitReason(before, isJoint, later === "" ? "it" : "both")
          : loss,
      rule: isJoint ? "joint-consensus" : "commit-majority",
      comparisons: [...copies.comparisons, own],
      code: "commit",
      ifBusy: later === "" ? {} : { ...withoutCount, entries: [{ nodeId, index }] },
      note: [...quorum.voters, ...quorum.votersOutgoing].includes(nodeId)
        ? undefined
        : `Node ${nodeId} does not count its own copy, because it is not a voter in its latest configuration. It leads until that is committed (thesis section 4.2.2).`,
    };
  }
}

function copiesOf(moment: Moment, index: LogIndex, holders: readonly NodeId[]) {
  const messages = receivedFrom(
    moment,
    holders,
    ({ success, matchIndex, term }) =>
      success && matchIndex >= index && term === moment.before.term,
  );
  const entries = holders.map((nodeId) => ({ nodeId, index }));
  const count = majorityOf(moment, "known copies (matchIndex)", holders, "known copies");
  return { ...count, messages, entries, progressOf: "all" as const };
}

function compareWithCurrentTerm(nodeId: NodeId, index: LogIndex, term: Term, currentTerm: Term) {
  return check(
    operand(`term of entry ${index}`, term, nodeId),
    operand("currentTerm", currentTerm, nodeId),
    term === currentTerm,
    ["its own term", "an earlier term"],
  );
}

/** Passes a moment to every entry, and returns the newest description, preferring a committed one. */
export function takeForAll(entries: readonly FollowedEntry[], moment: Moment): Decision | null {
  const decisions = entries.map((entry) => entry.take(moment));
  // If several attempts commit together, the first one takes effect.
  const commit = decisions.find((each, at) => each !== null && entries[at]!.fate === "committed");
  return commit ?? decisions.findLast((each) => each !== null) ?? null;
}
