/** Selects the decisions of a membership change, which takes one or more configuration entries. */
import { formatMembers } from "@raftarium/narration";
import type { Configuration, LogIndex, NodeId } from "@raftarium/raft";
import { repairOf } from "./catch-up.ts";
import { countOf, decided, mark } from "./decision.ts";
import type { Comparison, Decision, Moment, Selector, TimedDecision } from "./decision.ts";
import { FollowedEntry, takeForAll } from "./entry.ts";

export class MembershipSelector implements Selector {
  /** The index of the configuration that completes the change. */
  readonly #index: LogIndex;
  readonly #entries: FollowedEntry[] = [];
  /** The configuration that each leader has just replaced. It reports the new entry next. */
  readonly #replaced = new Map<NodeId, Configuration>();
  #learnerId: NodeId | undefined;
  #isOver = false;

  constructor(index: LogIndex) {
    this.#index = index;
  }

  take(moment: Moment): readonly TimedDecision[] {
    if (this.#isOver) return [];
    const followed = takeForAll(this.#entries, moment);
    const decision =
      this.#append(moment) ??
      followed ??
      (this.#learnerId === undefined ? null : repairOf(moment, this.#learnerId));
    this.#isOver = this.#entries.some(
      ({ index, fate }) => index === this.#index && fate === "committed",
    );
    // The commits show the same counts, and a change has up to three of them.
    if (decision === null || decision.isCount === true) return [];
    return decided(moment, { ...decision, isOutcome: this.#isOver });
  }

  #append({ nodeId, body, before }: Moment): Decision | null {
    if (before.role !== "leader") return null;
    if (body.kind === "configuration-changed" && !body.committed)
      this.#replaced.set(nodeId, before.configuration);
    const [old, { configuration }] = [this.#replaced.get(nodeId), before];
    if (body.kind !== "log-appended" || old === undefined) return null;
    const entry = body.entries.find(({ kind }) => kind === "configuration");
    if (entry === undefined) return null;
    const { index, term } = entry;
    // Some configuration entries only record the id of a member's data directory.
    if (formatMembers(old) === formatMembers(configuration) && index !== this.#index) return null;
    this.#entries.push(new FollowedEntry(index, term));
    this.#learnerId = configuration.learners.find((id) => !old.learners.includes(id));
    return {
      ...describeChange(old, configuration, index),
      mark: mark(`appended entry ${index}`),
      comparisons: compareMembers(old, configuration),
      entries: [{ nodeId, index }],
    };
  }
}

function describeChange(
  old: Configuration,
  next: Configuration,
  index: LogIndex,
): Pick<Decision, "action" | "reason" | "rule"> {
  if (next.votersOutgoing.length > 0) {
    return {
      action: `enters joint consensus with entry ${index}`,
      reason: ", so it needs a majority of the old voters and one of the new voters",
      rule: "joint-consensus",
    };
  }
  if (old.votersOutgoing.length > 0) {
    return {
      action: `leaves joint consensus with entry ${index}`,
      reason: ", because the joint configuration is committed",
      rule: "joint-consensus",
    };
  }
  return {
    action: `appends a configuration as entry ${index}`,
    reason: `, with ${formatMembers(next)}`,
    rule: "configuration-entry",
  };
}

function compareMembers(old: Configuration, next: Configuration): Comparison[] {
  const voters = old.votersOutgoing.length > 0 ? old.votersOutgoing : old.voters;
  return (["voters", "learners"] as const).flatMap((list) => {
    const [from, to] = [{ ...old, voters }[list], next[list]];
    const left = countOf(`old ${list}`, from);
    const right = countOf(`new ${list}`, to);
    return from.join() === to.join() ? [] : { left, right, result: "changed" };
  });
}
