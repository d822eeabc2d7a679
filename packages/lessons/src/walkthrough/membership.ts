/** Selects the decisions of a membership change, which takes one or more configuration entries. */
import { agree } from "@raftarium/bytes";
import { formatMembers, formatNodes } from "@raftarium/narration";
import type { Configuration, LogIndex, NodeId } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { describeAppend, explainJointChange } from "../rules/state-changes.ts";
import { repairOf } from "./catch-up.ts";
import { decided, type Moment, type Selector, type TimedDecision } from "./decision.ts";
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
      ...describeAppend(nodeId, "a configuration", entry),
      ...describeChange(old, configuration, index),
    };
  }
}

function describeChange(
  old: Configuration,
  next: Configuration,
  index: LogIndex,
): Partial<Decision> {
  const joint = explainJointChange(old, next);
  if (joint !== null) return { ...joint, action: `${joint.action} with entry ${index}` };
  const promotedId = next.voters.find((id) => old.learners.includes(id));
  if (promotedId !== undefined) {
    return {
      reason: `, which promotes node ${promotedId} to a voter: the learner has caught up far enough not to delay commits`,
      rule: "configuration-entry",
      code: "promote",
      progressOf: promotedId,
      note: `The entry takes effect when it is appended, so its commit needs a majority of all ${next.voters.length} voters.`,
    };
  }
  const added = next.learners.filter((id) => !old.learners.includes(id));
  if (added.length > 0) {
    const reason = `, which adds ${formatNodes(added)} as ${agree(added.length, "a learner", "learners")}: a voter with an empty log could delay commits`;
    return { reason, rule: "learner", code: "change-members" };
  }
  const code = formatMembers(old) === formatMembers(next) ? "append" : "change-members";
  return { reason: `, with ${formatMembers(next)}`, rule: "configuration-entry", code };
}
