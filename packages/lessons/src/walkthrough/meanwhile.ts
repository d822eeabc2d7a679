/** Explains the changes between two steps' pictures that skipped events have caused. */
import { formatNodes } from "@raftarium/narration";
import { formatList, hasProcess, isCut, nodeById } from "@raftarium/observer";
import type { ClusterNode, ClusterView } from "@raftarium/observer";
import type { TimedDecision } from "./decision.ts";

const cutCountOf = ({ links }: ClusterView): number => [...links.values()].filter(isCut).length;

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
  const changes = [
    cuts === 0 ? [] : `links were ${cuts > 0 ? "cut" : "healed"}`,
    change("went down", (old, now) => hasProcess(old) && !hasProcess(now) && !isActor(now)),
    change("restarted", (old, now) => !hasProcess(old) && hasProcess(now)),
    change(
      "stopped leading",
      (old, now) =>
        old.role === "leader" && now.role !== "leader" && !(isActor(now) && isAboutRole),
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
  return changes.length === 0 ? "" : `Since the previous step, ${formatList(changes)}.`;
}
