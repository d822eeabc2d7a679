/** Joins the crashes of one site's nodes into one line. */
import { siteOf, type ClusterView } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { capitalized, formatNodes } from "../format.ts";
import { richText, strong } from "../spans.ts";
import type { StoryLine } from "./line.ts";

/** The exits of processes that were killed together are reported at most this far apart. */
const GAP_US_MAX = 1_000_000;

interface Crash {
  readonly nodeId: NodeId;
  readonly isLeading: boolean;
  /** The line that the crash would have on its own. */
  readonly line: StoryLine;
}

export class SiteCrashes {
  #crashes: readonly Crash[] = [];

  /** Returns the crash's own line, or a revision of the line of the crashes just before it. */
  take(crash: Crash, view: ClusterView): StoryLine {
    const site = siteOf(view, crash.nodeId);
    if (site === undefined) return crash.line;
    const stillDown = view.nodes
      .filter(({ nodeId, health }) => health === "crashed" && site.nodeIds.includes(nodeId))
      .map(({ nodeId }) => nodeId);
    const continues =
      this.#crashes.every(({ nodeId }) => stillDown.includes(nodeId)) &&
      this.#crashes.some(({ line }) => crash.line.atUs - line.atUs <= GAP_US_MAX);
    const crashes = continues ? [...this.#crashes, crash] : [crash];
    this.#crashes = crashes;
    const isWholeSite = crashes.length === site.nodeIds.length;
    if (!continues && !isWholeSite) return crash.line;
    const nodes = formatNodes(crashes.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b));
    const leader = continues ? ", including the leader" : ", the leader";
    const role = crashes.some(({ isLeading }) => isLeading) ? leader : "";
    return {
      ...crashes[0]!.line,
      title: isWholeSite
        ? richText`${strong(`Site ${site.name} crashed`)}: ${nodes}${role}`
        : richText`${strong(`${capitalized(nodes)} crashed`)}${role}`,
      steps: crashes.flatMap(({ line }) => line.steps),
    };
  }
}
