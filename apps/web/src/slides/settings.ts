/** Lists the settings that a reader of a slide would otherwise take to be the defaults. */
import { formatSubject } from "@raftarium/narration";
import {
  DEFAULT_TIMING,
  activeHostFaults,
  electionRulesOf,
  timingOf,
  type ClusterView,
} from "@raftarium/observer";
import { commonLinkFault, formatRoundTrip } from "@raftarium/scene";

/** Gives the size of each fault of a disk or a clock, which a node's label omits. */
function listHostFaults({ nodes }: ClusterView): readonly string[] {
  const faults = nodes.flatMap((node) =>
    activeHostFaults(node).map(({ dropdown, fromFields }) => ({
      nodeId: node.nodeId,
      text: `${dropdown.title.toLowerCase()} ${dropdown.format(fromFields(node))}`,
    })),
  );
  return [...Map.groupBy(faults, ({ text }) => text)].map(
    ([text, same]) => `${formatSubject(same.map(({ nodeId }) => nodeId))}: ${text}`,
  );
}

export function listSettings(view: ClusterView): readonly string[] {
  const { heartbeatMs, electionTimeoutMinMs: minMs, electionTimeoutMaxMs: maxMs } = timingOf(view);
  const { preVote, checkQuorum } = electionRulesOf(view);
  const hasDefaultTimeouts =
    minMs === DEFAULT_TIMING.electionTimeoutMinMs && maxMs === DEFAULT_TIMING.electionTimeoutMaxMs;
  const { requestsPerSecond = 0 } = view.load ?? {};
  return [
    formatRoundTrip(view),
    commonLinkFault(view),
    hasDefaultTimeouts ? "" : `Election timeouts: ${minMs}–${maxMs} ms`,
    heartbeatMs === DEFAULT_TIMING.heartbeatMs ? "" : `Heartbeats: every ${heartbeatMs} ms`,
    preVote ? "" : "PreVote is off",
    checkQuorum ? "" : "CheckQuorum is off",
    ...listHostFaults(view),
    requestsPerSecond === 0 ? "" : `Load: ${requestsPerSecond} requests per second`,
  ].filter((text) => text !== "");
}
