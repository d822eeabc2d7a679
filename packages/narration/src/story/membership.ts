/** Gives each committed membership change a line. A promotion or a wipe continues a line. */
import { mostUpToDateNode, type ClusterView, type Observation } from "@raftarium/observer";
import { membersOf, type Configuration, type LogIndex, type NodeId } from "@raftarium/raft";
import { capitalized, formatMembers, formatNodes } from "../format.ts";
import { richText, strong } from "../spans.ts";
import type { StoryLine } from "./line.ts";

export class MembershipLines {
  /** The newest committed configuration outside joint consensus, and an index at which it held. */
  #committed: { readonly configuration: Configuration; readonly index: LogIndex } | null = null;
  /** The lines that added learners, by their ids. Several nodes can be joining at once. */
  readonly #joining = new Map<string, StoryLine>();
  /** The time at which the first configuration after the committed one was appended. */
  #proposedUs: number | null = null;
  /** The line of each node's removal. */
  readonly #removals = new Map<NodeId, StoryLine>();
  /** The lines of wipes by their ids, as they were before a successor joined. */
  readonly #wipes = new Map<string, StoryLine>();
  /** The wipes that no node has joined after, oldest first. */
  readonly #unreplaced: StoryLine[] = [];
  readonly #indexes = new Set<LogIndex>();

  /** True once a node has reported a new configuration, even one that has not led to a line. */
  get hasSeenChange(): boolean {
    return this.#committed !== null;
  }

  /** Returns true if a configuration is committed at the index. */
  hasEntry(index: LogIndex | null): boolean {
    return index !== null && this.#indexes.has(index);
  }

  take({ timeUs, body }: Observation, viewBefore: () => ClusterView): StoryLine | null {
    if (body.kind === "replacement-changed" && body.wiped === true)
      return this.#wiped(body.lostId, timeUs);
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
    const removed = without(membersOf(before), membersOf(configuration));
    const changes = [
      ...formatChange(voters, "became a voter", "became voters"),
      ...formatChange(learners, "became a learner", "became learners"),
      ...formatChange(removed, "was removed", "were removed"),
    ];
    if (changes.length === 0) return null;
    let earlier = this.#joining.get(voters.join());
    this.#joining.delete(voters.join());
    const hasJoined = without(learners, before.voters).length > 0;
    if (hasJoined) earlier = this.#unreplaced.shift() ?? earlier;
    const wipe = earlier && this.#wipes.get(earlier.id);
    const text = changes.join(", and ");
    const line: StoryLine = {
      ...wipe,
      id: earlier?.id ?? `membership ${index}`,
      topic: "membership",
      atUs: timeUs,
      title: wipe ? richText`${wipe.title}, and ${text} in its place` : [strong(capitalized(text))],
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
    if (hasJoined && changes.length === 1) this.#joining.set(learners.join(), line);
    for (const nodeId of removed) this.#removals.set(nodeId, line);
    return line;
  }

  #wiped(nodeId: NodeId, atUs: number): StoryLine {
    const line: StoryLine = {
      ...(this.#removals.get(nodeId) ?? {
        id: `wipe ${nodeId}`,
        topic: "membership",
        atUs,
        steps: [],
      }),
      title: [strong(`Node ${nodeId} was wiped`)],
      caveat:
        "It forgot its votes and its log, so it needs a new id: with the old one, it could vote twice in a term.",
    };
    if (!this.#wipes.has(line.id)) this.#unreplaced.push(line);
    this.#wipes.set(line.id, line);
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
