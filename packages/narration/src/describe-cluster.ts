/** Describes observations about processes, disks, clocks, links and cluster time. */
import { isKnownViolation, linksByKey, formatList, type BodyOf } from "@raftarium/observer";
import { describeLinkChanges } from "./describe-links.ts";
import { event, shared, type FeedEvent } from "./feed-event.ts";
import type { Describers, DescribedEvent } from "./feed-event.ts";
import { richText, strong } from "./spans.ts";
import { EXCLUSION_TEXTS, speedText } from "./format.ts";

function formatExit({ health, cause, lastWords }: BodyOf<"health-changed">): string {
  if (health === "stopped")
    return cause === "" ? "left in good order" : `left in good order (${cause})`;
  if (cause === "SIGKILL") return "was killed (SIGKILL)";
  if (cause.startsWith("SIG")) return `was ended by ${cause}`;
  const last = lastWords === "" ? "" : `. Last stderr line: ${lastWords}`;
  return `ended by itself${cause === "" ? "" : ` (${cause})`}${last}`;
}

function describeHealth({
  nodeId,
  body,
  node,
}: DescribedEvent<"health-changed">): FeedEvent | null {
  const { health, pid } = body;
  if (node === undefined || node.healthAtUs === 0) {
    if (health === "starting") return shared(nodeId, richText`began to start`);
    if (health === "silent") return shared(nodeId, richText`gave no answer yet`);
    if (health === "running") return shared(nodeId, richText`ran when this page began to watch`);
    if (health !== "paused") return shared(nodeId, richText`had ended before`);
  } else if (node.health === health && node.pid === pid) return null;
  switch (health) {
    case "starting":
      return event(nodeId, richText`was started again${pid === 0 ? "" : `, as process ${pid}`}`);
    case "running":
      return node?.health === "paused"
        ? event(nodeId, richText`${strong("was resumed")} (SIGCONT)`)
        : node?.health === "silent"
          ? event(nodeId, richText`${strong("answers again")}`)
          : shared(nodeId, richText`is up`, {
              words: ({ many }) => (many ? richText`are up` : richText`is up`),
            });
    case "paused":
      return event(nodeId, richText`${strong("was paused")} (SIGSTOP)`);
    case "silent":
      return event(nodeId, richText`${strong("gives no answer")}: ${body.cause}`);
    case "stopped":
    case "crashed":
      if (node?.clockErrorUs !== undefined && health === "crashed") {
        return event(nodeId, richText`${strong("has ended")}: ${body.cause}`);
      }
      return event(nodeId, [strong(formatExit(body))]);
  }
}

export const clusterDescribers: Describers = {
  "health-changed": describeHealth,
  "node-removed": ({ nodeId }) => event(nodeId, [strong("was removed")]),
  excluded: ({ nodeId, body }) => event(nodeId, [strong(EXCLUSION_TEXTS[body.exclusion])]),
  "disk-changed"({ nodeId, body: { disk }, node }) {
    const { delayMs, fail, full } = disk;
    const before = node?.disk ?? { delayMs: 0, fail: false, full: false };
    if (before.delayMs === delayMs && before.fail === fail && before.full === full) return null;
    const faults = [
      ...(full ? ["is full"] : []),
      ...(fail ? ["will fail the next write"] : []),
      ...(delayMs > 0 ? [`takes ${delayMs} ms longer for each sync`] : []),
    ];
    const words =
      faults.length === 0 ? "has a sound disk" : `has a disk that ${formatList(faults)}`;
    return event(nodeId, richText`${words}`);
  },
  "clock-changed"({ nodeId, body: { rate }, node }) {
    if (rate === (node?.clockRate ?? 1)) return null;
    if (rate === 1) return event(nodeId, richText`has a clock that runs right`);
    const times = Number((rate > 1 ? rate : 1 / rate).toFixed(2));
    const wrong = rate > 1 ? "fast" : "slow";
    return event(nodeId, richText`has a clock that runs ${times} times too ${wrong}`);
  },
  "replacement-changed"({ body: { lostId, successorId, problem } }) {
    if (successorId !== null) {
      const successor = strong(`Node ${successorId}`);
      const did = `took the place of node ${lostId}, and gets what the others know`;
      return event(null, richText`${successor} ${did}`);
    }
    const rest =
      problem === ""
        ? " is being replaced by a new member, at the same address"
        : ` can't be replaced yet: ${problem}`;
    return event(null, richText`${strong(`Node ${lostId}`)}${rest}`);
  },
  "links-changed"({ body: { links }, view }) {
    const ids = view.nodes.map((node) => node.nodeId);
    const changes = describeLinkChanges(ids, view.links, linksByKey(links));
    // Both directions of a link have the same merge key, so consecutive changes to them share one
    // feed line.
    return changes === null
      ? null
      : event(null, [strong(changes.text)], { key: `links ${changes.key}` });
  },
  "speed-changed"({ body: { speed, frozen }, view }) {
    if (view.version <= 1) return null;
    if (frozen !== view.frozen) {
      return event(null, [strong(frozen ? "Time was frozen" : "Time goes on")]);
    }
    if (speed === view.speed) return null;
    return event(null, richText`The speed is now ${strong(speedText(speed))}`);
  },
  "timing-changed"({ body: { timing } }) {
    const { heartbeatMs, electionTimeoutMinMs, electionTimeoutMaxMs } = timing;
    const { preVote = true, entriesPerAppendMax } = timing;
    const silence = `${electionTimeoutMinMs} to ${electionTimeoutMaxMs} ms of silence`;
    const times = `a heartbeat every ${heartbeatMs} ms, an election after ${silence}`;
    const asks = preVote ? "" : ", without a pre-vote";
    const one = entriesPerAppendMax === 1 ? ", one entry a message" : "";
    return event(null, richText`${strong("Raft's times are now ")}${times}${asks}${one}`);
  },
  /**
   * Describes a load change only if the target request rate changed. The achieved rate is reported
   * every second and would flood the event feed.
   */
  "load-changed"({ body: { load }, view }) {
    const { requestsPerSecond } = load;
    if (requestsPerSecond === (view.load?.requestsPerSecond ?? 0)) return null;
    if (requestsPerSecond === 0) return event(null, [strong("The load ended")]);
    return event(null, richText`Clients write ${strong(`${requestsPerSecond} times a second`)}`);
  },
  "invariant-violated"({ body: { invariant, explanation }, timeUs, view }) {
    if (isKnownViolation(view, explanation, timeUs)) return null;
    const words = richText`${strong(`Invariant violated: ${invariant}. `)}${explanation}`;
    return event(null, words, { tone: "broken" });
  },
  gap() {
    const words = richText`Some of what happened here is missing from this list`;
    return event(null, words, { tone: "quiet", isBarrier: false });
  },
};
