/** Describes a watch that was stale or missed a change: the finding's kind, summary and evidence. */
import { pluralize } from "@raftarium/bytes";
import { formatUsAsSeconds, type Defect } from "./concern.ts";
import { keyText, rangeText } from "./keys.ts";
import {
  MISSED_MAX,
  isOpen,
  type CommittedChange,
  type Subscription,
  type Watch,
} from "./watch-records.ts";

/** Returns why a watch ended, phrased to follow "because". */
function describeEnd({ state, nodeId }: Watch): string {
  switch (state.kind) {
    case "open":
      return "of a failure";
    case "node-down":
      return `node ${nodeId} went down`;
    case "client":
      return "the program canceled it";
    case "closed":
      return state.reason === "reset" ? "its connection was reset" : "its connection was closed";
    case "compacted":
      return `the revisions before ${state.compactRevision} had been compacted`;
    case "server":
      return state.reason === "" ? "the node ended it" : `the node ended it (${state.reason})`;
  }
}

function changeText({ key, revision, deletes }: CommittedChange): string {
  return `${keyText(key)} was ${deletes ? "deleted" : "written"} at revision ${revision}`;
}

export function staleDefect(
  subscription: Subscription,
  waitedUs: number,
  isFrozen: boolean,
): Defect {
  const { range, watch, missed } = subscription;
  const { nodeId, requireLeader } = watch;
  const waited = formatUsAsSeconds(waitedUs);
  return {
    kind: isFrozen ? "stuck-on-frozen-node" : "stale-on-isolated-node",
    summary: `the watch on ${rangeText(range)} was stale for ${waited} on ${isFrozen ? "frozen" : "isolated"} node ${nodeId}`,
    evidence: [
      `Node ${nodeId} served the watch and ${isFrozen ? "stopped responding, while its connections stayed open" : "lost contact with the other nodes"}.`,
      isOpen(watch)
        ? `The watch stayed open${requireLeader || isFrozen ? "" : ", and it does not require a leader"}.`
        : `The watch ended because ${describeEnd(watch)}, and the program did not move it to another node.`,
      `${changeText(missed[0]!)}, and the watch had not received it after ${waited}.`,
    ],
    atUs: missed[0]!.atUs,
    waitedUs,
  };
}

/** @param other a watch on another range that received the oldest missed change. */
export function missedDefect(subscription: Subscription, waitedUs: number, other?: Watch): Defect {
  const { range, watch, missed, compaction } = subscription;
  const [name, waited, oldest] = [rangeText(range), formatUsAsSeconds(waitedUs), missed[0]!];
  const changes = `${missed.length === MISSED_MAX ? "at least " : ""}${pluralize(missed.length, "change")}`;
  const changed = `${changeText(oldest)}${other ? `, which reached only the separate watch on ${rangeText(other.range)}` : ""}.`;
  const start =
    watch.startRevision === 0
      ? `without a start revision, so it began at revision ${watch.fromRevision}`
      : `from revision ${watch.fromRevision}`;
  if (compaction !== null) {
    return {
      kind: "compaction-ignored",
      summary: `${changes} under ${name} never reached ${other ? "its watch" : "the program"} after a compaction`,
      evidence: [
        changed,
        `The program was told that the revisions before ${compaction.revision} had been compacted.`,
        isOpen(watch) ? `It watched again ${start}.` : "It has no open watch on the range.",
        `It did not read ${name} again within ${waited}.`,
      ],
      atUs: compaction.atUs,
      waitedUs,
    };
  }
  if (oldest.revision < watch.fromRevision) {
    return {
      kind: "events-skipped",
      summary: `${changes} under ${name} never reached the program, because its watch began later`,
      evidence: [
        changed,
        `The program then created a watch on ${name} ${start}.`,
        `It did not read the key within ${waited}.`,
      ],
      atUs: watch.created.atUs,
      waitedUs,
    };
  }
  return {
    kind: "watch-not-resumed",
    summary: `the watch on ${name} ended and was not resumed within ${waited}`,
    evidence: [
      `The watch on ${name} at node ${watch.nodeId} ended because ${describeEnd(watch)}.`,
      changed,
      `No watch on ${name} and no read of the key succeeded for ${waited} while the cluster was available.`,
    ],
    atUs: oldest.atUs,
    waitedUs,
  };
}
