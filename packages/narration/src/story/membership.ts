/** Gives each committed membership change a line. A learner's promotion continues its line. */
import { mostUpToDateNode, type ClusterView, type Observation } from "@raftarium/observer";
import { membersOf, type Configuration, type LogIndex, type NodeId } from "@raftarium/raft";
import { capitalized, formatMembers, formatNodes } from "../format.ts";
import { strong } from "../spans.ts";
import type { StoryLine } from "./line.ts";

export class MembershipLines {
  /** The newest committed configuration outside joint consensus, and an index at which it held. */
  #committed: { readonly configuration: Configuration; readonly index: LogIndex } | null = null;
  /** The latest line, if it added learners. */
  #joining: { readonly line: StoryLine; readonly learners: readonly NodeId[] } | null = null;
  /** The time at which the first configuration after the committed one was appended. */
  #proposedUs: number | null = null;
  readonly #indexes = new Set<LogIndex>();

  /** Returns true if a configuration is committed at the index. */
  hasEntry(index: LogIndex | null): boolean {
    return index !== null && this.#indexes.has(index);
  }

  take({ timeUs, body }: Observation, viewBefore: () => ClusterView): StoryLine | null {
    if (body.kind !== "configuration-changed") return null;
    const { configuration, index, committed } = body;
    if (committed) this.#indexes.add(index);
    if (this.#committed === null) {
      const node = mostUpToDateNode(viewBefore());
      if (node === undefined || node.configuration.voters.length === 0) return null;
      this.#committed = { configuration: node.configuration, index: node.commitIndex };
    }
    if (index > this.#committed.index) this.#proposedUs ??= timeUs;
    const isJoint = configuration.votersOutgoing.length > 0;
    if (!committed || isJoint || index <= this.#committed.index) return null;
    const before = this.#committed.configuration;
    const fromUs = this.#proposedUs ?? timeUs;
    this.#proposedUs = null;
    this.#committed = { configuration, index };
    const voters = without(configuration.voters, before.voters);
    const learners = without(configuration.learners, before.learners);
    const changes = [
      ...formatChange(voters, "became a voter", "became voters"),
      ...formatChange(learners, "became a learner", "became learners"),
      ...formatChange(
        without(membersOf(before), membersOf(configuration)),
        "was removed",
        "were removed",
      ),
    ];
    if (changes.length === 0) return null;
    const earlier = this.#joining?.learners.join() === voters.join() ? this.#joining.line : null;
    const line: StoryLine = {
      id: earlier?.id ?? `membership ${index}`,
      topic: "membership",
      atUs: timeUs,
      title: [strong(capitalized(changes.join(", and ")))],
      steps: [
        ...(earlier?.steps ?? []),
        `Entry ${index} was committed with ${formatMembers(configuration)}.`,
      ],
      replay: {
        kind: "membership",
        index,
        fromUs: earlier?.replay?.fromUs ?? fromUs,
        toUs: timeUs,
      },
    };
    this.#joining = learners.length > 0 && changes.length === 1 ? { line, learners } : null;
    return line;
  }
}

function without(nodeIds: readonly NodeId[], others: readonly NodeId[]): readonly NodeId[] {
  return nodeIds.filter((nodeId) => !others.includes(nodeId));
}

function formatChange(nodeIds: readonly NodeId[], one: string, many: string): readonly string[] {
  return nodeIds.length === 0
    ? []
    : [`${formatNodes(nodeIds)} ${nodeIds.length === 1 ? one : many}`];
}
