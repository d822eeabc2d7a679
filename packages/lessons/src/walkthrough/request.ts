/** Selects the decisions about one client request, from its arrival to its response. */
import { nodeWithHighest } from "@raftarium/narration";
import { proposalsOf, writeOutcomeOf, type BodyOf, type RequestView } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { check, decided, mark, operand } from "./decision.ts";
import type { Decision, Moment, Selector, TimedDecision } from "./decision.ts";
import { applyDecision, FollowedEntry, takeForAll } from "./entry.ts";
import { compareApplied, compareWithLeader, FollowedRead } from "./read.ts";
import { failureOf, leadershipChange } from "./roles.ts";

export class RequestSelector implements Selector {
  readonly #request: RequestView;
  readonly #entries: FollowedEntry[] = [];
  #read: FollowedRead | null = null;
  /** The node that owes the client a response, or null between attempts. */
  #serverId: NodeId | null = null;
  #isApplied = false;

  constructor(request: RequestView) {
    this.#request = request;
  }

  get #committed(): FollowedEntry | undefined {
    return this.#entries.find(({ fate }) => fate === "committed");
  }

  take(moment: Moment): readonly TimedDecision[] {
    const { body } = moment;
    const isOurs = "requestId" in body && body.requestId === this.#request.requestId;
    return decided(moment, isOurs ? this.#handling(moment) : this.#progress(moment));
  }

  /** Ends an overwritten write at its entry's fate, because the node's last attempts had no effect. */
  prune(decisions: readonly TimedDecision[]): readonly TimedDecision[] {
    const isOverwritten = writeOutcomeOf(this.#request) === "overwritten";
    const last = decisions.findLastIndex(({ entries, rule }) => entries ?? rule === "snapshot");
    return isOverwritten
      ? decisions.slice(0, last + 1).filter(({ series }) => series !== "response")
      : decisions;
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
        comparisons: [compareWithLeader(nodeId, body.leaderId)],
        relayed: { source: nodeId, target: body.leaderId },
        series: "forward",
      };
    }
    if (body.kind !== "request-started") return null;
    this.#serverId = nodeId;
    if (body.serializable === true) return null;
    if (!body.write) this.#read = new FollowedRead(nodeId);
    if (before.leaderId !== null) return this.#read?.take(moment) ?? null;
    return {
      action: "cannot serve the request yet",
      reason: ", because it knows no leader",
      rule: "forward",
      mark: mark("waits for a leader"),
      comparisons: [compareWithLeader(nodeId, null)],
      series: "leaderless",
    };
  }

  #progress(moment: Moment): Decision | null {
    const followed =
      this.#read?.take(moment) ?? (this.#committed ? null : takeForAll(this.#entries, moment));
    const decision = this.#append(moment) ?? followed ?? this.#apply(moment);
    if (decision !== null || this.#serverId === null) return decision;
    if (this.#entries.at(-1)?.fate === "overwritten") return null;
    const failure = moment.nodeId === this.#serverId ? failureOf(moment) : null;
    return failure ?? (this.#entries.length === 0 ? leadershipChange(moment) : null);
  }

  #append({ nodeId, body }: Moment): Decision | null {
    if (body.kind !== "log-appended") return null;
    const proposal = proposalsOf(this.#request)[this.#entries.length];
    if (proposal?.leaderId !== nodeId) return null;
    const { index, term } = proposal;
    if (!body.entries.some((entry) => entry.index >= index && entry.term === term)) return null;
    const again = this.#entries.length > 0 ? " again" : "";
    this.#entries.push(new FollowedEntry(index, term));
    return {
      action: `appends the write${again} as entry ${index}`,
      reason: `, because it is the leader of term ${term}`,
      rule: "leader-append",
      mark: mark(`appended entry ${index}`),
      comparisons: [compareWithLeader(nodeId, nodeId)],
      entries: [{ nodeId, index }],
    };
  }

  /** Returns the first application of the committed entry. The others do not affect the outcome. */
  #apply(moment: Moment): Decision | null {
    const entry = this.#committed;
    const decision = entry && !this.#isApplied ? applyDecision(moment, entry.index) : null;
    this.#isApplied ||= decision !== null;
    return decision;
  }

  #response(moment: Moment, { outcome }: BodyOf<"request-finished">): Decision {
    const index = this.#read?.index ?? null;
    if (moment.nodeId === this.#serverId) [this.#serverId, this.#read] = [null, null];
    if (outcome !== "ok") {
      const action = "ends the request without a result";
      return { action, mark: mark("no result", "no"), series: "response" };
    }
    const common = { mark: mark("responded", "yes"), isOutcome: true };
    if (this.#request.serializable === true) return { ...common, ...localRead(moment) };
    const action = "responds to the client";
    if (proposalsOf(this.#request).length > 0) {
      const source = this.#request.forwardedTo ?? moment.nodeId;
      const { leaderId, index } = proposalsOf(this.#request).at(-1)!;
      const isRelayed = source === leaderId && source !== moment.nodeId;
      return {
        ...common,
        ...(isRelayed && { relayed: { source, target: moment.nodeId } }),
        action,
        reason: `, because ${isRelayed ? `node ${source} reports that ` : ""}the write is committed and applied`,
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
      reason: " from its own store, which has every write that was committed before the read",
      rule: "read-index",
    };
  }
}

function localRead({ nodeId, before, view }: Moment): Omit<Decision, "mark"> {
  const { nodeId: newestId, commitIndex } = nodeWithHighest(view, "commitIndex");
  const comparison = check(
    operand("lastApplied", before.appliedIndex, nodeId),
    operand("highest commitIndex", commitIndex, newestId),
    before.appliedIndex >= commitIndex,
    ["current, but unchecked", "behind, and unchecked"],
  );
  return {
    action: "responds from its own store",
    reason: " at once, because a serializable read skips the leader's confirmation",
    rule: "confirm-reads",
    comparisons: [comparison],
    entries: [
      { nodeId, index: before.appliedIndex },
      { nodeId: newestId, index: commitIndex },
    ],
  };
}
