/**
 * Converts Raftarium's observations into the implementation-independent event format that
 * third-party Raft programs print.
 */
import type { MessageSummary, NodeView, Observation } from "@raftarium/observer";

type Entry = readonly [term: number, command: string];

interface PrintedNode {
  readonly incarnation: number;
  role: string;
  term: number;
  vote: number | null;
  commit: number;
  /** Index of the first entry in `log`. */
  first: number;
  log: Entry[];
  /** The lowest index that changed since the last `state` event, or Infinity if none did. */
  changedFrom: number;
  isChanged: boolean;
}

/** Converts a message summary to an object with the field names from Figure 2 of the Raft paper. */
function fieldsOf(message: MessageSummary, source: number): object {
  const { kind, reply, term, success, prevLogIndex, prevLogTerm, matchIndex } = message;
  switch (kind) {
    case "vote":
    case "pre-vote": {
      const preVote = kind === "pre-vote";
      if (reply) return { term, voteGranted: success, preVote };
      const last = { lastLogIndex: prevLogIndex, lastLogTerm: prevLogTerm };
      return { term, candidateId: source, preVote, ...last };
    }
    case "append":
    case "heartbeat": {
      if (reply) return { term, success, matchIndex };
      const { entryCount: entries, leaderCommit } = message;
      return { term, leaderId: source, prevLogIndex, prevLogTerm, entries, leaderCommit };
    }
    case "snapshot":
      if (reply) return { term, success, type: "InstallSnapshotReply" };
      return {
        term,
        leaderId: source,
        lastIncludedIndex: prevLogIndex,
        lastIncludedTerm: prevLogTerm,
        offset: message.offset,
      };
    default:
      return { term, type: reply ? `${kind}Reply` : kind };
  }
}

/**
 * Prints observations in the see event format. Consecutive changes to one node are merged into
 * a single `state` event.
 */
export class AnyRaftPrinter {
  readonly #nodes = new Map<number, PrintedNode>();
  readonly #nodeIds: readonly number[];
  readonly #print: (line: string) => void;
  /**
   * The commands seen so far, keyed by index and term. They supply the entries that are omitted
   * from the observation of a long append.
   */
  readonly #commands = new Map<string, string>();
  #currentNodeId: number | null = null;
  #nowUs = 0;

  constructor(nodeCount: number, print: (line: string) => void) {
    this.#nodeIds = Array.from({ length: nodeCount }, (_, at) => at + 1);
    this.#print = print;
  }

  take(observation: Observation): void {
    const { nodeId, timeUs, body } = observation;
    if (nodeId === 0) return;
    if (this.#currentNodeId !== nodeId) this.end();
    this.#currentNodeId = nodeId;
    this.#nowUs = Math.max(this.#nowUs, timeUs);
    if (body.kind === "node-view") return this.#begin(observation, body.view);
    const node = this.#nodes.get(nodeId);
    if (node === undefined) return;
    if (this.#changeLog(node, observation)) return;
    switch (body.kind) {
      case "role-changed":
        node.isChanged = true;
        node.role = body.role;
        node.term = body.term;
        node.vote = body.votedFor;
        return;
      case "commit-advanced":
        node.isChanged = true;
        node.commit = body.commitIndex;
        return;
      case "configuration-changed":
        return this.#printMembers(nodeId, body.configuration);
      case "message-sent":
        this.end();
        return this.#printEvent("send", nodeId, {
          to: body.target,
          message: fieldsOf(body.message, nodeId),
        });
      case "message-received": {
        const from = body.id.source;
        return this.#printEvent("got", nodeId, { from, message: fieldsOf(body.message, from) });
      }
      case "health-changed":
        if (body.health === "crashed" || body.health === "stopped")
          this.#printEvent("stop", nodeId, {});
        return;
      default:
        return;
    }
  }

  /** Prints the pending state change of the current node, if there is one. */
  end(): void {
    const node = this.#nodes.get(this.#currentNodeId ?? 0);
    if (node?.isChanged !== true) return;
    const { role, term, vote, commit, first, log } = node;
    const from = Math.max(first, node.changedFrom);
    const changed = node.changedFrom !== Infinity && { from, log: log.slice(from - first) };
    this.#printEvent("state", this.#currentNodeId ?? 0, {
      role,
      term,
      vote,
      commit,
      first,
      ...changed,
    });
    node.isChanged = false;
    node.changedFrom = Infinity;
  }

  #printMembers(nodeId: number, { voters }: NodeView["configuration"]): void {
    this.#printEvent("members", nodeId, { peers: voters });
  }

  #printEvent(raft: string, node: number, more: object): void {
    this.#print(JSON.stringify({ raft, node, us: this.#nowUs, ...more }));
  }

  #begin({ nodeId, incarnation }: Observation, view: NodeView): void {
    const { role, term, votedFor: vote, commitIndex: commit, entries, lastIndex } = view;
    if (this.#nodes.get(nodeId)?.incarnation !== incarnation) {
      this.#printEvent("start", nodeId, {
        peers: this.#nodeIds.filter((other) => other !== nodeId),
      });
    }
    this.#printMembers(nodeId, view.configuration);
    const first = entries[0]?.index ?? lastIndex + 1;
    const log = entries.map(({ term: of, description }): Entry => [of, description]);
    const node = { incarnation, role, term, vote, commit, first, log };
    this.#nodes.set(nodeId, { ...node, changedFrom: first, isChanged: true });
    this.end();
  }

  /** Applies an observation to a node's log. Returns true if the observation was about the log. */
  #changeLog(node: PrintedNode, { body }: Observation): boolean {
    switch (body.kind) {
      case "entries-omitted":
        for (const { firstIndex, count, term } of body.runs) {
          for (let index = firstIndex; index < firstIndex + count; index += 1) {
            this.#append(node, index, [term, this.#commands.get(`${index} ${term}`) ?? ""]);
          }
        }
        return true;
      case "log-appended":
        for (const { index, term, description } of body.entries) {
          this.#commands.set(`${index} ${term}`, description);
          this.#append(node, index, [term, description]);
        }
        return true;
      case "log-truncated":
        truncate(node, body.fromIndex);
        return true;
      case "log-compacted":
        node.log = node.log.slice(Math.max(0, body.throughIndex + 1 - node.first));
        node.first = Math.max(node.first, body.throughIndex + 1);
        node.isChanged = true;
        return true;
      case "snapshot-transfer":
        if (body.direction !== "receiving" || !body.done) return true;
        node.log = [];
        node.first = body.snapshotIndex + 1;
        truncate(node, node.first);
        return true;
      default:
        return false;
    }
  }

  #append(node: PrintedNode, index: number, entry: Entry): void {
    if (index > node.first + node.log.length)
      throw new Error(`expected a contiguous log, got a gap before index ${index}`);
    truncate(node, index);
    node.log.push(entry);
  }
}

function truncate(node: PrintedNode, fromIndex: number): void {
  node.log.length = Math.max(0, Math.min(node.log.length, fromIndex - node.first));
  node.changedFrom = Math.min(node.changedFrom, fromIndex);
  node.isChanged = true;
}
