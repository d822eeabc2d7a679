/** Finds the nodes and the kinds of messages that a run's output lacks, and whether it can still pass. */
import { formatList } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { NodeFormatter } from "../explain/format.ts";
import type { NamedNode, Run } from "../run.ts";
import type { NodeStep } from "../step.ts";

const RPC_NAMES = { vote: "RequestVote", append: "AppendEntries", snapshot: "InstallSnapshot" };
type CheckedRpc = keyof typeof RPC_NAMES;

const RPC_PARTS = ["sent requests", "received requests", "sent replies", "received replies"];
export const ALL_LOGS = "all log entries";

export class MissingOutput {
  readonly #nodesWithState = new Set<NodeId>();
  /** The nodes whose messages have arrived. */
  readonly #senderIds = new Set<NodeId>();
  /** The nodes that were voters when some node started. */
  readonly #listedIds = new Set<NodeId>();
  /** The printed parts of each RPC, such as "vote sent requests". */
  readonly #printedParts = new Set<string>();
  /** The RPCs that the printed states imply. */
  readonly #expected = new Set<CheckedRpc>();
  #hasLogs = false;
  #hasVotes = false;
  #hasLeader = false;
  /** True once an entry was sent or committed. */
  #hasEntries = false;

  take(step: NodeStep, voterIds: readonly NodeId[]): void {
    if (step.kind === "sent" || step.kind === "received") {
      const { rpc, kind, summary } = step;
      this.#printedParts.add(`${rpc} ${kind} ${summary.reply ? "replies" : "requests"}`);
      this.#hasEntries ||= summary.entryCount > 0;
      if (kind === "received") this.#senderIds.add(step.peer.nodeId);
      return;
    }
    const { nodeId, role, log } = step.node;
    this.#nodesWithState.add(nodeId);
    if (step.kind === "started") for (const id of voterIds) this.#listedIds.add(id);
    this.#hasLogs ||= log.isKnown;
    this.#hasVotes ||= step.node.isVoteKnown;
    this.#hasLeader ||= role === "leader";
    this.#hasEntries ||= step.node.commitIndex > 0;
    if (role === "leader") this.#expected.add("vote").add("append");
    // A snapshot beyond the end of a follower's log has come from a leader.
    const compaction = step.kind === "changed" && role === "follower" ? step.compaction : null;
    if (compaction?.isGap === false && compaction.lastEntry === undefined)
      this.#expected.add("snapshot");
  }

  /**
   * @param clusterSize also counts the members that are known only by their addresses.
   * @param isTraced true if the lab tracer has printed every state.
   */
  describe(
    nodes: readonly NamedNode[],
    clusterSize: number,
    naming: NodeFormatter,
    isTraced: boolean,
  ): Pick<Run, "missing" | "evidence"> {
    const silentIds = nodes
      .map(({ nodeId }) => nodeId)
      .filter((id) => !this.#nodesWithState.has(id));
    const silentCount = Math.max(clusterSize, nodes.length) - this.#nodesWithState.size;
    const missing: string[] = [];
    if (silentCount > silentIds.length)
      missing.push(`the state of ${silentCount} of ${clusterSize} nodes`);
    else if (silentCount > 0) missing.push(`the state of ${naming.nodes(silentIds)}`);
    if (!this.#hasLogs) missing.push(ALL_LOGS);
    // A cluster of one node sends no messages.
    const isSingle = clusterSize === 1 && nodes.length === 1;
    const lacksMessages = !isSingle && this.#printedParts.size === 0;
    if (lacksMessages) missing.push("all messages");
    else if (!isSingle) missing.push(...this.#describeRpcs(silentCount));
    if (isTraced && !this.#hasVotes) missing.push("the stored votes");
    if (!this.#hasLeader) {
      if (this.#printedParts.size > 0 && this.#senderIds.size === 0)
        missing.push("all received messages");
      return { missing: [...missing, "a leader"], evidence: "idle" };
    }
    // The first part of a lab implements only elections, and needs no log.
    const lacksLogs = !this.#hasLogs && (!isTraced || this.#hasEntries);
    const lacksState = silentCount > silentIds.filter((id) => this.#isAbsentNewcomer(id)).length;
    return {
      missing,
      evidence: lacksState || lacksLogs || lacksMessages ? "lacking" : "sufficient",
    };
  }

  /** A node that was added, but from which no message has arrived, has had no effect on the run. */
  #isAbsentNewcomer(nodeId: NodeId): boolean {
    return this.#senderIds.size > 0 && !this.#senderIds.has(nodeId) && !this.#listedIds.has(nodeId);
  }

  #describeRpcs(silentCount: number): string[] {
    return [...this.#expected].flatMap((rpc) => {
      const parts = RPC_PARTS.filter((part) => !this.#printedParts.has(`${rpc} ${part}`));
      if (parts.length === RPC_PARTS.length) return `all ${RPC_NAMES[rpc]} messages`;
      // A node without output already accounts for one side of an RPC.
      if (parts.length === 0 || silentCount > 0) return [];
      return `the ${formatList(parts)} of ${RPC_NAMES[rpc]}`;
    });
  }
}
