/** Explains the changes between two steps' pictures that skipped events have caused. */
import { formatNodes } from "@raftarium/narration";
import { formatList, hasProcess, isCut, nodeById } from "@raftarium/observer";
import type { ClusterNode, ClusterView } from "@raftarium/observer";
import type { TimedDecision } from "./decision.ts";

const cutCountOf = ({ links }: ClusterView): number => [...links.values()].filter(isCut).length;

function hasRestarted(old: ClusterNode, now: ClusterNode): boolean {
  if (!hasProcess(now) || old.health === "starting") return false;
  const isNewProcess =
    now.health === "starting" || (old.known && now.incarnation > old.incarnation);
  return !hasProcess(old) || isNewProcess;
}

/** Returns a sentence, or an empty string if the step's own decisions explain the picture. */
export function formatMeanwhile(earlier: ClusterView, decisions: readonly TimedDecision[]): string {
  const { view, rule } = decisions.at(-1)!;
  const isActor = (node: ClusterNode) => decisions.some(({ nodeId }) => nodeId === node.nodeId);
  const change = (text: string, test: (old: ClusterNode, now: ClusterNode) => boolean) => {
    const nodes = view.nodes.filter((now) => test(nodeById(earlier, now.nodeId) ?? now, now));
    return nodes.length === 0 ? [] : `${formatNodes(nodes.map(({ nodeId }) => nodeId))} ${text}`;
  };
  const cuts = cutCountOf(view) - cutCountOf(earlier);
  const isAboutRole = rule === "check-quorum" || rule === "higher-term";
  const isAboutVote = decisions[0]!.messages?.[0]?.message.kind.endsWith("vote") === true;
  const hasSteppedDown = (old: ClusterNode, now: ClusterNode): boolean =>
    old.role === "leader" &&
    now.role !== "leader" &&
    !hasRestarted(old, now) &&
    !(isActor(now) && isAboutRole);
  const restarts = change("restarted", hasRestarted);
  const changes = [
    cuts === 0 ? [] : `links were ${cuts > 0 ? "cut" : "healed"}`,
    change("went down", (old, now) => hasProcess(old) && !hasProcess(now) && !isActor(now)),
    restarts,
    change("stepped down", (old, now) => hasSteppedDown(old, now) && now.term === old.term),
    change(
      "stepped down and reached a higher term",
      (old, now) => hasSteppedDown(old, now) && now.term > old.term,
    ),
    change(
      "appended other entries",
      (old, now) => now.role === "leader" && now.lastIndex > old.lastIndex && !isActor(now),
    ),
    change(
      "committed more entries",
      (old, now) => now.role === "leader" && now.commitIndex > old.commitIndex && !isActor(now),
    ),
    change(
      "received a message about an earlier commit",
      (old, now) => isAboutVote && now.role !== "leader" && now.commitIndex > old.commitIndex,
    ),
  ].flat();
  const reset =
    restarts.length === 0
      ? ""
      : " A restarted node does not lead, and may have to learn the commit index again.";
  return changes.length === 0 ? "" : `Since the previous step, ${formatList(changes)}.${reset}`;
}
