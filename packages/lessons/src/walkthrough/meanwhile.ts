/** Records the faults and resignations that no step shows, because they change the picture. */
import { formatNodes } from "@raftarium/narration";
import { hasProcess, isCut } from "@raftarium/observer";
import type { ClusterNode, ClusterView, Observation } from "@raftarium/observer";
import type { TimedDecision } from "./decision.ts";

interface Change extends Pick<Observation, "nodeId" | "timeUs">, Pick<ClusterView, "version"> {
  readonly text: string;
}

const CLAUSES_MAX = 5;

const cutCountOf = ({ links }: ClusterView): number => [...links.values()].filter(isCut).length;

function formatNodeChange({ body }: Observation, before: ClusterNode): string | null {
  if (body.kind === "role-changed" && before.role === "leader" && body.role !== "leader") {
    if (body.term > before.term) return `stepped down on seeing the higher term ${body.term}`;
    return `stepped down${body.why?.kind === "heard-no-majority" ? " for lack of a majority" : ""}`;
  }
  if (body.kind !== "health-changed" || hasProcess(body) === hasProcess(before)) return null;
  return hasProcess(body) ? "restarted" : "went down";
}

export class Meanwhile {
  readonly #changes: Change[] = [];
  #cutCount: number;

  constructor(start: ClusterView) {
    this.#cutCount = cutCountOf(start);
  }

  /** @param view the cluster after the observation. */
  take(observation: Observation, before: ClusterNode | undefined, view: ClusterView): void {
    const { nodeId, timeUs, body } = observation;
    const text =
      body.kind === "links-changed"
        ? this.#linkChange(view)
        : before && formatNodeChange(observation, before);
    if (text) this.#changes.push({ nodeId, timeUs, text, version: view.version });
  }

  #linkChange(view: ClusterView): string | null {
    const added = cutCountOf(view) - this.#cutCount;
    this.#cutCount += added;
    return added === 0 ? null : `links were ${added > 0 ? "cut" : "healed"}`;
  }

  /** Lists the changes between a view and a step in their order, or returns an empty string. */
  format(earlier: ClusterView, decisions: readonly TimedDecision[]): string {
    const runs: { readonly text: string; readonly nodeIds: number[] }[] = [];
    for (const { nodeId, timeUs, text, version } of this.#changes) {
      if (version <= earlier.version || version > decisions.at(-1)!.view.version) continue;
      if (decisions.some((each) => each.nodeId === nodeId && each.atUs === timeUs)) continue;
      if (runs.at(-1)?.text !== text) runs.push({ text, nodeIds: [] });
      const { nodeIds } = runs.at(-1)!;
      if (nodeId !== 0 && !nodeIds.includes(nodeId)) nodeIds.push(nodeId);
    }
    if (runs.length === 0) return "";
    const clauses = runs
      .slice(-CLAUSES_MAX)
      .map(({ text, nodeIds }) =>
        nodeIds.length === 0 ? text : `${formatNodes(nodeIds)} ${text}`,
      );
    if (runs.length > CLAUSES_MAX) clauses.unshift("other faults occurred");
    const reset = runs.some(({ text }) => text === "restarted")
      ? " A restarted node does not lead, and may have to learn the commit index again."
      : "";
    return `Since the previous step, ${clauses.join(", then ")}.${reset}`;
  }
}
