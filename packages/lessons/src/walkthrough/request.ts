/** Selects the decisions about one client request, from its arrival to its response. */
import { nodeWithHighest } from "@raftarium/narration";
import {
  committedProposalOf,
  hasProcess,
  proposalsOf,
  writeOutcomeOf,
  type BodyOf,
  type ProposalView,
  type RequestView,
} from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { mark } from "../rules/evidence.ts";
import { describeAppend } from "../rules/state-changes.ts";
import { applyDecision, followedCommit } from "./apply.ts";
import {
  describeIgnoredBatch,
  describeRunAndAppend,
  isSkippedAt,
  withStoredOutcome,
} from "./batch.ts";
import {
  decided,
  reachableFrom,
  type Moment,
  type Selector,
  type TimedDecision,
} from "./decision.ts";
import { FollowedEntry, takeForAll } from "./entry.ts";
import { compareApplied, FollowedRead } from "./read.ts";
import { failureOf, leadershipChange } from "./roles.ts";

const isLinearizable = ({ write, serializable }: RequestView): boolean =>
  !write && serializable !== true;

export class RequestSelector implements Selector {
  readonly #request: RequestView;
  readonly #entries: FollowedEntry[] = [];
  #read: FollowedRead | null = null;
  /** The node's next batch of reads, once it has begun to respond to the followed one. */
  #nextRead: FollowedRead | null = null;
  /** The version of the view before which all confirmations were for the batches of other reads. */
  #batchVersion = 0;
  /** The node that owes the client a response, or null between attempts. */
  #serverId: NodeId | null = null;
  #isApplied = false;
  /** The proposals whose entries have no effect, until a node is seen to apply them. */
  readonly #skipped: Set<ProposalView>;
  #startedUs = 0;
  /** The followers that the leader could reach at its commit, and has not told of it yet. */
  #followers: Set<NodeId> | null = null;

  constructor(request: RequestView) {
    this.#request = request;
    // A leader skips a definition's duplicate before it appends the entry.
    this.#skipped = new Set(
      proposalsOf(request).filter(({ fate, isSkipped, command }) =>
        command === undefined ? isSkipped : fate === "ignored",
      ),
    );
  }

  get #committed(): FollowedEntry | undefined {
    const proposals = proposalsOf(this.#request);
    return this.#entries.find(
      ({ fate }, at) => fate === "committed" && proposals[at]!.fate !== "ignored",
    );
  }

  /** Names what is committed, which for a rejected command is only its error. */
  get #committedNoun(): string {
    return committedProposalOf(this.#request)?.command?.error === undefined ? "write" : "rejection";
  }

  take(moment: Moment): readonly TimedDecision[] {
    const { body } = moment;
    const isOurs = "requestId" in body && body.requestId === this.#request.requestId;
    // A read does not outlive the process that serves it.
    if (moment.nodeId === this.#serverId && body.kind === "health-changed" && !hasProcess(body))
      this.#read = null;
    if (!isOurs) {
      const nextBatch = this.#nextBatch(moment);
      if (nextBatch !== null) return decided(moment, nextBatch);
      return [...this.#progress(moment), ...this.#skip(moment)];
    }
    const decision = this.#handling(moment);
    return decided(
      moment,
      decision && this.#isQueued(moment) ? { ...decision, code: undefined } : decision,
    );
  }

  /** Returns true if an arriving read may wait behind another, and so not reach the core yet. */
  #isQueued({ nodeId, body, before, view }: Moment): boolean {
    if (body.kind !== "request-started" || !isLinearizable(this.#request)) return false;
    // A read that has timed out may still wait in the core.
    const open = [...view.requests.values()].filter(
      (each) =>
        each.nodeId === nodeId &&
        each.outcome !== "ok" &&
        (each.finishedAtUs ?? Infinity) > before.commitAtUs,
    );
    // Only a sample of the load's requests is reported.
    return open.filter(isLinearizable).length > 1 || (view.load?.requestsPerSecond ?? 0) > 0;
  }

  /** A node confirms one batch of reads at a time, so a read that outlasts a batch is in the next. */
  #nextBatch(moment: Moment): Decision | null {
    const { nodeId, body, view } = moment;
    if (nodeId !== this.#serverId || (this.#read?.index ?? null) === null) return null;
    const other = body.kind === "request-finished" ? view.requests.get(body.requestId) : undefined;
    if (other?.outcome === "ok" && isLinearizable(other))
      this.#nextRead ??= new FollowedRead(nodeId);
    const decision = this.#nextRead?.take(moment) ?? null;
    if (decision === null) return null;
    [this.#read, this.#nextRead, this.#batchVersion] = [this.#nextRead, null, view.version];
    return {
      ...decision,
      note: `The read has waited until node ${nodeId} served an earlier batch of reads.`,
    };
  }

  prune(all: readonly TimedDecision[]): readonly TimedDecision[] {
    const decisions = all.filter(({ series, rule, view, messages, atUs }, at) => {
      const isConfirmation =
        rule === "read-index" || rule === "confirm-reads" || messages?.[0]?.isLost;
      if (isConfirmation && view.version < this.#batchVersion) return false;
      const next = all[at + 1];
      const forwardsAtOnce = (later: TimedDecision): boolean =>
        later.atUs === atUs && (later.code === "ask-read-index" || later.series === "forward");
      // A resumed node may find a leader among its queued messages before it gets to the request.
      if (series === "leaderless" && all.slice(at + 1).some(forwardsAtOnce)) return false;
      // A node that has not noticed the fault forwards the write in spite of it.
      return (
        series !== "unreachable" || !next?.relayed || reachableFrom(next).has(next.relayed.target)
      );
    });
    if (writeOutcomeOf(this.#request) !== "overwritten") return this.#withOneResponse(decisions);
    // An overwritten write ends at its entry's fate, because the last attempts had no effect.
    const last = decisions.findLastIndex(
      ({ entries, rule }) => entries ?? rule === "install-snapshot",
    );
    return decisions.slice(0, last + 1).filter(({ series }) => series !== "response");
  }

  /** Joins the response with the application that caused it, unless a retry came between them. */
  #withOneResponse(decisions: readonly TimedDecision[]): readonly TimedDecision[] {
    const apply = decisions.find(({ code }) => code === "apply");
    const response = decisions.findLast(({ rule }) => rule === "respond");
    const isLastAttempt = proposalsOf(this.#request).at(-1)?.index === this.#committed?.index;
    if (!apply || !response || !isLastAttempt) return decisions;
    const { relayed, nodeId } = response;
    if (apply.nodeId !== (relayed?.source ?? nodeId)) return decisions;
    const joined: TimedDecision = {
      ...apply,
      ...(relayed && { relayed }),
      action: `${apply.action} and responds to the client`,
      reason: `${relayed ? ` through node ${nodeId}` : ""}, because the ${this.#committedNoun} is committed`,
      rule: "respond",
      code: "apply-and-respond",
      mark: response.mark,
    };
    return decisions.flatMap((each) => (each === response ? [] : each === apply ? joined : each));
  }

  #handling(moment: Moment): Decision | null {
    const { nodeId, body, before } = moment;
    if (body.kind === "request-finished") return this.#response(moment, body);
    if (body.kind === "request-forwarded") {
      return {
        action: `forwards the request to node ${body.leaderId}`,
        reason: ", which it knows as the leader",
        rule: "forward",
        mark: mark("forwarded it"),
        // A lease renewal, which needs no entry, takes another path.
        code:
          proposalsOf(this.#request).length > 0 || this.#request.intent?.writes[0]
            ? "forward"
            : undefined,
        fromUs: this.#startedUs,
        note: reachableFrom(moment).has(body.leaderId)
          ? undefined
          : `Node ${nodeId} has not noticed that node ${body.leaderId} is down or cut off.`,
        relayed: { source: nodeId, target: body.leaderId },
        series: "forward",
      };
    }
    if (body.kind !== "request-started") return null;
    this.#serverId = nodeId;
    this.#startedUs = moment.timeUs;
    if (body.serializable === true) return null;
    if (!body.write) [this.#read, this.#nextRead] = [new FollowedRead(nodeId), null];
    if (before.leaderId !== null)
      return body.write ? heldWrite(moment, before.leaderId) : this.#read!.take(moment);
    return {
      action: `holds the ${body.write ? "write" : "read"}`,
      reason: ", because it knows no leader",
      rule: "forward",
      mark: mark("waits for a leader"),
      code: body.write ? "hold-write" : "hold-read",
      series: "leaderless",
    };
  }

  #progress(moment: Moment): readonly TimedDecision[] {
    const followed =
      this.#read?.take(moment) ?? (this.#committed ? null : takeForAll(this.#entries, moment));
    if (this.#committed) this.#followers ??= reachableFrom(moment);
    const appended = this.#append(moment);
    if (appended !== null) return appended;
    const decision = followed ?? this.#apply(moment) ?? this.#followCommit(moment);
    return decided(moment, decision ?? this.#interruption(moment));
  }

  #interruption(moment: Moment): Decision | null {
    if (this.#serverId === null) return null;
    if (this.#entries.at(-1)?.fate === "overwritten") return null;
    const failure = moment.nodeId === this.#serverId ? failureOf(moment) : null;
    return failure ?? (this.#entries.length === 0 ? leadershipChange(moment) : null);
  }

  #append(moment: Moment): readonly TimedDecision[] | null {
    const { nodeId, body } = moment;
    if (body.kind !== "log-appended") return null;
    const proposal = proposalsOf(this.#request)[this.#entries.length];
    if (proposal?.leaderId !== nodeId) return null;
    const { index, term, command } = proposal;
    if (!body.entries.some((entry) => entry.index >= index && entry.term === term)) return null;
    const again = this.#entries.length > 0 ? " again" : "";
    this.#entries.push(new FollowedEntry(index, term));
    if (command !== undefined)
      return describeRunAndAppend(moment, `the command${again}`, command, proposal);
    return decided(moment, describeAppend(nodeId, `the write${again}`, proposal));
  }

  /** Returns the first application of each entry that has no effect. */
  #skip(moment: Moment): readonly TimedDecision[] {
    return [...this.#skipped].flatMap((proposal) => {
      const { index, fate } = proposal;
      if (!isSkippedAt(moment, index)) return [];
      this.#skipped.delete(proposal);
      const describe = fate === "ignored" ? describeIgnoredBatch : describeDuplicate;
      return decided(moment, describe(moment, index));
    });
  }

  /** Returns the first application of the committed entry. The others do not affect the outcome. */
  #apply(moment: Moment): Decision | null {
    const entry = this.#committed;
    const decision = entry && !this.#isApplied ? applyDecision(moment, entry.index) : null;
    this.#isApplied ||= decision !== null;
    const command = decision && committedProposalOf(this.#request)?.command;
    return decision && command ? withStoredOutcome(decision, command) : decision;
  }

  #followCommit(moment: Moment): Decision | null {
    const entry = this.#committed;
    const decision = entry ? followedCommit(moment, entry.index) : null;
    return decision !== null && this.#followers!.delete(moment.nodeId) ? decision : null;
  }

  #response(moment: Moment, { outcome }: BodyOf<"request-finished">): Decision {
    const index = this.#read?.index ?? null;
    if (moment.nodeId === this.#serverId) [this.#serverId, this.#read] = [null, null];
    if (outcome !== "ok") {
      const action = "ends the request without a result";
      return { action, mark: mark("no result", "no"), series: "response" };
    }
    const common = { mark: mark("responded", "yes"), isOutcome: true };
    if (this.#request.serializable === true)
      return { ...common, ...localRead(moment), fromUs: this.#startedUs };
    const action = "responds to the client";
    if (proposalsOf(this.#request).length > 0) {
      const source = this.#request.forwardedTo ?? moment.nodeId;
      const { leaderId, index } = proposalsOf(this.#request).at(-1)!;
      const isRelayed = source === leaderId && source !== moment.nodeId;
      return {
        ...common,
        ...(isRelayed && { relayed: { source, target: moment.nodeId } }),
        action,
        reason: `, because ${isRelayed ? `node ${source} reports that ` : ""}the ${this.#committedNoun} is committed and applied`,
        entries: [{ nodeId: leaderId, index }],
        rule: "respond",
      };
    }
    if (this.#request.write) return { ...common, action };
    // A busy node reports its applied index after the response.
    const isKnown = index !== null && moment.before.appliedIndex >= index;
    return {
      ...common,
      ...(isKnown && compareApplied(moment, index)),
      action,
      reason: " from its own store, because it has applied the log up to the read index",
      rule: "read-index",
      code: "serve-read",
    };
  }
}

function describeDuplicate({ nodeId }: Moment, index: LogIndex): Decision {
  return {
    action: `skips the duplicate in entry ${index}`,
    reason: ", because the write's session does not let it run a second time",
    rule: "deduplicate",
    mark: mark(`skipped entry ${index}`),
    entries: [{ nodeId, index }],
  };
}

function heldWrite(moment: Moment, leaderId: NodeId): Decision | null {
  if (leaderId === moment.nodeId || reachableFrom(moment).has(leaderId)) return null;
  return {
    action: "holds the write",
    reason: `, because it cannot reach its leader, node ${leaderId}`,
    rule: "forward",
    mark: mark("waits for a leader"),
    series: "unreachable",
  };
}

function localRead({ nodeId, before, view }: Moment): Omit<Decision, "mark"> {
  const { nodeId: newestId, commitIndex } = nodeWithHighest(view, "commitIndex");
  const state =
    before.appliedIndex < commitIndex
      ? `but node ${newestId} has committed entry ${commitIndex}`
      : "which is the latest committed entry, but it has not checked that";
  return {
    action: "responds from its own store",
    reason: ", because a serializable read skips the leader's confirmation",
    note: `Node ${nodeId} has applied the log up to entry ${before.appliedIndex}, ${state}.`,
    rule: "serializable-read",
    code: "serve-serializable-read",
    entries: [
      { nodeId, index: before.appliedIndex },
      { nodeId: newestId, index: commitIndex },
    ],
  };
}
