/**
 * Builds a readable trace of a run (elections, commits, truncations and restarts), using the
 * program's own node names.
 */
import type { Finding } from "@raftarium/see";
import type { Observation } from "@raftarium/observer";
import { plainTerm, richText, strong, type FeedLine, type TextSpan } from "@raftarium/narration";
import { nodeName } from "../state/node-names.ts";

interface NodeState {
  role: string;
  term: number;
  commitIndex: number;
  lastIndex: number;
}

function indexes(from: number, to: number): string {
  return from >= to ? `index ${to}` : `indexes ${from} to ${to}`;
}

export class RunTrace {
  /** The trace's lines, oldest first. */
  readonly lines: FeedLine[] = [];
  /**
   * The time of the last election or commit. The UI shows this moment by default, because at the
   * end of a test all nodes are stopped.
   */
  lastProgressUs: number | null = null;
  /** True if the run contains client requests. */
  hasClients = false;
  readonly #nodes = new Map<number, NodeState>();

  #add(atUs: number, nodeId: number, event: readonly TextSpan[]): void {
    const words = richText`${strong(`Node ${nodeName(nodeId)}`)} ${event}`;
    const id = this.lines.length;
    this.lines.push({ id, atUs, nodeIds: [nodeId], words, tone: "plain", count: 1 });
  }

  addFinding({ atUs, nodeIds, sentence: words, kind }: Finding): void {
    const tone = kind === "promise" ? "broken" : "plain";
    const after = this.lines.findIndex((line) => line.atUs > atUs);
    const position = after === -1 ? this.lines.length : after;
    this.lines.splice(position, 0, { id: this.lines.length, atUs, nodeIds, words, tone, count: 1 });
  }

  addObservation({ nodeId, incarnation, timeUs, body }: Observation): void {
    if (body.kind === "request-started") this.hasClients = true;
    if (body.kind === "node-view") {
      const { role, term, commitIndex, lastIndex } = body.view;
      this.#nodes.set(nodeId, { role, term, commitIndex, lastIndex });
      if (incarnation > 1) this.#add(timeUs, nodeId, richText`starts again in ${plainTerm(term)}`);
    }
    const node = this.#nodes.get(nodeId);
    if (node === undefined) return;
    switch (body.kind) {
      case "role-changed": {
        const { role, term } = body;
        const isNew = role !== node.role || term !== node.term;
        if (role === "leader" && isNew) {
          this.lastProgressUs = timeUs;
          this.#add(timeUs, nodeId, richText`leads ${plainTerm(term)}`);
        } else if (role === "candidate" && isNew) {
          this.#add(timeUs, nodeId, richText`asks for votes in ${plainTerm(term)}`);
        } else if (node.role === "leader" && term !== node.term) {
          this.#add(timeUs, nodeId, richText`leads no more: it is in ${plainTerm(term)}`);
        }
        Object.assign(node, { role, term });
        break;
      }
      case "commit-advanced": {
        const range = indexes(node.commitIndex + 1, body.commitIndex);
        if (node.role === "leader") {
          this.lastProgressUs = timeUs;
          this.#add(timeUs, nodeId, richText`commits ${range}`);
        }
        node.commitIndex = body.commitIndex;
        break;
      }
      case "log-appended":
        node.lastIndex = body.entries.at(-1)?.index ?? node.lastIndex;
        break;
      case "log-truncated":
        this.#add(timeUs, nodeId, richText`deletes ${indexes(body.fromIndex, node.lastIndex)}`);
        node.lastIndex = body.fromIndex - 1;
        break;
      case "health-changed":
        if (body.health === "stopped") this.#add(timeUs, nodeId, richText`stops`);
        break;
      default:
    }
  }
}
