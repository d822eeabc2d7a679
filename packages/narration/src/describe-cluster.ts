/** Describes observations about processes, disks, clocks, links and cluster time. */
import {
  NO_HOST_FAULTS,
  byHostFaultChange,
  hasProcess,
  isAttached,
  isSetTo,
  type AnyHostFault,
  type FaultParameters,
  type HostFaultKind,
  currentDivergenceOf,
  isKnownViolation,
  linksByKey,
  setsOnlyElections,
  timingOf,
  siteOf,
  sitesOf,
  type BodyOf,
} from "@raftarium/observer";
import { describeLinkChanges } from "./describe-links.ts";
import { feedEvent, sharedEvent, type FeedEvent } from "./feed-event.ts";
import type { ObservationDescribers, ObservationInContext } from "./feed-event.ts";
import { richText, strong } from "./spans.ts";
import { capitalized, EXCLUDED_NODE_DESCRIPTIONS, speedText } from "./format.ts";
import { invariantName } from "./invariant-names.ts";

type HostFaultChange = {
  [Kind in HostFaultKind]: ObservationInContext<`${Kind}-changed`>;
}[HostFaultKind];

function formatExit({ health, cause, lastWords }: BodyOf<"health-changed">): string {
  if (health === "stopped")
    return cause === "" ? "shut down cleanly" : `shut down cleanly (${cause})`;
  if (cause === "SIGKILL") return "was killed (SIGKILL)";
  if (cause === "halted") return "halted to protect its data";
  if (cause.startsWith("SIG")) return `was terminated by ${cause}`;
  const last = lastWords === "" ? "" : `. Last stderr line: ${lastWords}`;
  return `exited unexpectedly${cause === "" ? "" : ` (${cause})`}${last}`;
}

/** Creates an event such as "is up", which reads "are up" once several nodes share it. */
function sharedState(nodeId: number, state: string): FeedEvent {
  const words: FeedEvent["words"] = ({ many }) => richText`${many ? "are" : "is"} ${state}`;
  return sharedEvent(nodeId, richText`is ${state}`, { words });
}

function describeHealth({
  nodeId,
  body,
  node,
}: ObservationInContext<"health-changed">): FeedEvent | null {
  const { health, pid } = body;
  if (node === undefined || node.healthAtUs === 0) {
    if (health === "starting") return sharedState(nodeId, "starting");
    if (health === "silent") return sharedState(nodeId, "not responding yet");
    if (health === "running") return sharedState(nodeId, "up");
    if (health !== "paused") return sharedState(nodeId, "down");
  } else if (node.health === health && node.pid === pid) return null;
  switch (health) {
    case "starting":
      return feedEvent(nodeId, richText`was restarted${pid === 0 ? "" : `, as process ${pid}`}`);
    case "running":
      return node?.health === "paused"
        ? feedEvent(nodeId, richText`${strong("was resumed")} (SIGCONT)`)
        : node?.health === "silent"
          ? feedEvent(nodeId, richText`${strong("responds again")}`)
          : sharedState(nodeId, "up");
    case "paused":
      return feedEvent(nodeId, richText`${strong("was paused")} (SIGSTOP)`);
    case "silent":
      return feedEvent(nodeId, richText`${strong("does not respond")}: ${body.cause}`);
    case "stopped":
    case "crashed":
      if (
        node !== undefined &&
        isAttached(node) &&
        health === "crashed" &&
        body.cause !== "SIGKILL"
      ) {
        return feedEvent(nodeId, richText`${strong("has exited")}: ${body.cause}`);
      }
      return feedEvent(nodeId, [strong(formatExit(body))]);
  }
}

/** Returns true if a fault merely ended with the node's process, which is not a repair. */
function isResetByExit(
  { node }: HostFaultChange,
  fault: AnyHostFault,
  parameters: FaultParameters,
): boolean {
  if (node === undefined || hasProcess(node) || fault.afterExit === undefined) return false;
  const remaining = fault.toFields(fault.afterExit(fault.fromFields(node)));
  return isSetTo({ ...node, ...remaining }, fault, parameters);
}

export const clusterDescribers: ObservationDescribers = {
  "health-changed": describeHealth,
  "node-removed": ({ nodeId }) => feedEvent(nodeId, [strong("was removed")]),
  excluded: ({ nodeId, body }) =>
    feedEvent(nodeId, [strong(EXCLUDED_NODE_DESCRIPTIONS[body.exclusion])]),
  ...byHostFaultChange((fault) => (change: HostFaultChange) => {
    const parameters = fault.fromObservation(change.body);
    if (isSetTo(change.node ?? NO_HOST_FAULTS, fault, parameters)) return null;
    if (isResetByExit(change, fault, parameters)) return null;
    return feedEvent(change.nodeId, richText`${fault.event(parameters)}`);
  }),
  "replacement-changed"({ body: { lostId, successorId, problem, wiped } }) {
    if (wiped === true) return feedEvent(null, [strong(`The disk of node ${lostId} was wiped`)]);
    if (successorId !== null) {
      const successor = strong(`Node ${successorId}`);
      const did = `replaced node ${lostId}, and is catching up`;
      return feedEvent(null, richText`${successor} ${did}`);
    }
    const rest =
      problem === ""
        ? " is being replaced by a new member, at the same address"
        : ` can't be replaced yet: ${problem}`;
    return feedEvent(null, richText`${strong(`Node ${lostId}`)}${rest}`);
  },
  "links-changed"({ body: { links }, view }) {
    const ids = view.nodes.map((node) => node.nodeId);
    const changes = describeLinkChanges(ids, view.links, linksByKey(links));
    // Both directions of a link have the same merge key, so consecutive changes to them share one
    // feed line.
    return changes === null
      ? null
      : feedEvent(null, [strong(changes.text)], { key: `links ${changes.key}` });
  },
  "speed-changed"({ body: { speed, frozen, defaultSpeed }, view }) {
    if (view.version <= 1) return null;
    if (frozen !== view.frozen) {
      return feedEvent(null, [strong(frozen ? "Time was frozen" : "Time was unfrozen")]);
    }
    if (speed === view.speed) return null;
    const isAutomatic = defaultSpeed !== undefined && defaultSpeed !== speed;
    const cause = isAutomatic ? ", because a program took a lease" : "";
    return feedEvent(null, richText`The speed is now ${strong(speedText(speed))}${cause}`);
  },
  "sites-changed"({ body, view }) {
    const [before, after] = [sitesOf(view), sitesOf(body)];
    if (body.sites === undefined) return feedEvent(null, [strong("The nodes are now in one site")]);
    const { roundTripMs } = body.sites;
    const moved = after.flatMap(({ name, nodeIds }) =>
      nodeIds.filter((id) => siteOf(view, id)?.name !== name).map((id) => ({ id, name })),
    );
    const [first] = moved;
    // A removed node has a line of its own, and the state is resent after a reconnection.
    if (first === undefined && roundTripMs === view.sites?.roundTripMs) return null;
    if (before.length > 0 && moved.length === 1 && siteOf(view, first!.id) === undefined)
      return feedEvent(null, richText`${strong(`Node ${first!.id}`)} is in site ${first!.name}`);
    const count = ["one site", "two sites", "three sites"][after.length - 1];
    const title = strong(`The nodes are now in ${count}`);
    return feedEvent(null, richText`${title}, with a round trip of ${roundTripMs} ms`);
  },
  "timing-changed"({ body: { timing }, view }) {
    const { heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs } = timing;
    const { preVote = true, checkQuorum = true, entriesPerAppendMax } = timing;
    const missing = [preVote ? [] : "PreVote", checkQuorum ? [] : "CheckQuorum"].flat();
    const without = `without ${missing.join(" and ")}`;
    if (setsOnlyElections(timing, timingOf(view))) {
      const rules = missing.length === 0 ? "with PreVote and CheckQuorum" : without;
      const paper = preVote || checkQuorum ? "" : ", as in the paper";
      return feedEvent(null, richText`${strong("Elections now run")} ${rules}${paper}`);
    }
    const range = electionTimeoutMaxMs > electionTimeoutMinMs ? ` to ${electionTimeoutMaxMs}` : "";
    const silence = `${electionTimeoutMinMs}${range} ms of silence`;
    const times = `a heartbeat every ${heartbeatMs} ms, an election after ${silence}`;
    const asks = missing.length === 0 ? "" : `, ${without}`;
    const one = entriesPerAppendMax === 1 ? ", one entry per AppendEntries" : "";
    return feedEvent(null, richText`${strong("Raft's timeouts are now ")}${times}${asks}${one}`);
  },
  /**
   * Describes a load change only if the target request rate changed. The achieved rate is reported
   * every second and would flood the event feed.
   */
  "load-changed"({ body: { load }, view }) {
    const { requestsPerSecond } = load;
    if (requestsPerSecond === (view.load?.requestsPerSecond ?? 0)) return null;
    if (requestsPerSecond === 0) return feedEvent(null, [strong("The load ended")]);
    return feedEvent(
      null,
      richText`Clients write ${strong(`${requestsPerSecond} times a second`)}`,
    );
  },
  "invariant-violated"({ body: { invariant, explanation, hasEnded }, timeUs, view }) {
    // Every node reports the same tie, and later its end.
    const isOpen = currentDivergenceOf(view)?.explanation === explanation;
    if (hasEnded === true)
      return isOpen ? feedEvent(null, richText`A difference between the replicas has ended`) : null;
    if ((isOpen && invariant === "determinism") || isKnownViolation(view, explanation, timeUs))
      return null;
    const words = richText`${strong(`Invariant violated: ${invariantName(invariant)}. `)}${capitalized(explanation)}`;
    return feedEvent(null, words, { tone: "broken" });
  },
  gap() {
    const words = richText`Some of what happened here is missing from this list`;
    return feedEvent(null, words, { tone: "quiet", isBarrier: false });
  },
};
