/**
 * Builds a readable trace of a run (elections, commits, truncations and restarts), using the
 * program's own node names.
 */
import type { Finding } from "@raftarium/any-raft";
import type { Observation } from "@raftarium/observer";
import { plainTerm, say, strong, type FeedLine, type Words } from "@raftarium/words";
import { nodeName } from "../state/node-names.ts";

interface Known {
  role: string;
  term: number;
  commitIndex: number;
  lastIndex: number;
}

function indexes(from: number, to: number): string {
  return from >= to ? `index ${to}` : `indexes ${from} to ${to}`;
}

export class Story {
  /** The trace's lines, oldest first. */
  readonly lines: FeedLine[] = [];
  /**
   * The time of the last election or commit. It is a better default view than the end of a test,
   * when all nodes are stopped.
   */
  heightUs: number | null = null;
  /** True if the run contains client requests. */
  hasClients = false;
  readonly #nodes = new Map<number, Known>();

  #add(atUs: number, nodeId: number, did: readonly Words[]): void {
    const words = say`${strong(`Node ${nodeName(nodeId)}`)} ${did}`;
    const id = this.lines.length;
    this.lines.push({ id, atUs, nodeIds: [nodeId], words, tone: "plain", count: 1 });
  }

  find({ atUs, nodeIds, sentence: words, kind }: Finding): void {
    const tone = kind === "promise" ? "broken" : "plain";
    const after = this.lines.findIndex((line) => line.atUs > atUs);
    const place = after === -1 ? this.lines.length : after;
    this.lines.splice(place, 0, { id: this.lines.length, atUs, nodeIds, words, tone, count: 1 });
  }

  take({ nodeId, incarnation, timeUs, body }: Observation): void {
    if (body.kind === "request-started") this.hasClients = true;
    if (body.kind === "node-view") {
      const { role, term, commitIndex, lastIndex } = body.view;
      this.#nodes.set(nodeId, { role, term, commitIndex, lastIndex });
      if (incarnation > 1) this.#add(timeUs, nodeId, say`starts again in ${plainTerm(term)}`);
    }
    const known = this.#nodes.get(nodeId);
    if (known === undefined) return;
    switch (body.kind) {
      case "role-changed": {
        const { role, term } = body;
        const isNew = role !== known.role || term !== known.term;
        if (role === "leader" && isNew) {
          this.heightUs = timeUs;
          this.#add(timeUs, nodeId, say`leads ${plainTerm(term)}`);
        } else if (role === "candidate" && isNew) {
          this.#add(timeUs, nodeId, say`asks for votes in ${plainTerm(term)}`);
        } else if (known.role === "leader" && term !== known.term) {
          this.#add(timeUs, nodeId, say`leads no more: it is in ${plainTerm(term)}`);
        }
        Object.assign(known, { role, term });
        break;
      }
      case "commit-advanced": {
        const what = indexes(known.commitIndex + 1, body.commitIndex);
        if (known.role === "leader") {
          this.heightUs = timeUs;
          this.#add(timeUs, nodeId, say`commits ${what}`);
        }
        known.commitIndex = body.commitIndex;
        break;
      }
      case "log-appended":
        known.lastIndex = body.entries.at(-1)?.index ?? known.lastIndex;
        break;
      case "log-truncated":
        this.#add(timeUs, nodeId, say`deletes ${indexes(body.fromIndex, known.lastIndex)}`);
        known.lastIndex = body.fromIndex - 1;
        break;
      case "health-changed":
        if (body.health === "stopped") this.#add(timeUs, nodeId, say`stops`);
        break;
      default:
    }
  }
}
