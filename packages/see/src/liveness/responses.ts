/** The link that all others need: a running node handles its messages. */
import { isJsonObject } from "../events.ts";
import { nodeNameOf } from "../fields.ts";
import { REPEATS, overlapUs, type Period } from "./period.ts";
import type { LockHold, MessageRecord } from "./recorder.ts";
import { formatMicroseconds, type Stall } from "./stall.ts";

/** The states in which the holder of a lock waits, as Go or the tracer names them. */
const WAITS = new Map([
  ["returned", "has returned without Unlock"],
  ["relock", "waits for the same lock again"],
  ["rpc", "waits for the reply to an RPC"],
  ["sleep", "sleeps"],
  ["chan send", "waits to send on a channel"],
  ["chan receive", "waits to receive from a channel"],
  ["select", "waits in a select"],
  ["sync.WaitGroup.Wait", "waits for a WaitGroup"],
]);
const WAITERS_MAX = 4;

function textOf(value: unknown): string {
  return typeof value === "string" ? value.slice(0, 200) : "";
}

function describeHolder({ event: { at, holder, holderAt, waiters } }: LockHold): string {
  const lines = Object.entries(isJsonObject(waiters) ? waiters : {}).slice(0, WAITERS_MAX);
  const list = lines.map(([line, count]) => `${nodeNameOf(count)} at ${textOf(line)}`).join(", ");
  const waiting = list === "" ? "" : ` Goroutines that wait for it: ${list}.`;
  if (at === undefined)
    return `Its holder is unknown, and may have taken it during Make.${waiting}`;
  const activity = WAITS.get(textOf(holder)) ?? `is in the state "${textOf(holder)}"`;
  const where = textOf(holderAt) === "" ? "" : ` at ${textOf(holderAt)}`;
  return `The goroutine that took it at ${textOf(at)} ${activity}${where}.${waiting}`;
}

export function* heldLocks(period: Period): Generator<Stall> {
  const { recorder, naming, graceUs, toUs } = period;
  // A stopped node counts, because the tester may be waiting for its Kill.
  const stuck = [...recorder.nodes.values()].flatMap(({ node, holds, stopUs }) => {
    const hold = holds.findLast(({ fromUs }) => fromUs < Math.min(stopUs, toUs));
    if (hold === undefined) return [];
    const waits = holds.filter(({ event }) => WAITS.has(textOf(event["holder"])));
    const endsByItself = ["rpc", "sleep"].includes(textOf(hold.event["holder"]));
    const limitUs = waits.includes(hold) ? graceUs : REPEATS * graceUs;
    const isOpen = hold.toUs >= toUs && period.runningUs(hold.fromUs) >= limitUs;
    if (isOpen) return [{ node, hold, isDeadlock: !endsByItself && hold.toUs === Infinity }];
    const heldUs = overlapUs(waits, period) - overlapUs(recorder.delays, period);
    const isMostlyHeld = heldUs >= Math.max(graceUs, period.runningUs(0) / 3);
    return isMostlyHeld ? [{ node, hold: waits.at(-1)!, isDeadlock: false }] : [];
  });
  const [first, ...others] = stuck.toSorted((a, b) => a.hold.fromUs - b.hold.fromUs);
  if (first === undefined) return;
  const { node, hold, isDeadlock } = first;
  const duration = formatMicroseconds(Math.min(hold.toUs, toUs) - hold.fromUs);
  const time = hold.toUs >= toUs ? `for the last ${duration}` : `for ${duration} at a time`;
  const otherIds = others.map((other) => other.node.nodeId).toSorted((a, b) => a - b);
  const also = others.length === 0 ? "" : ` The lock is also stuck on ${naming.nodes(otherIds)}.`;
  const sentence = `${naming.Node(node.nodeId)} has held its lock ${time}. ${describeHolder(hold)}${also}`;
  const state = period.states(node.nodeId).findLast(({ atUs }) => atUs <= hold.fromUs) ?? node;
  const evidence = [{ end: null, firstIndex: 1, ...state, atUs: hold.fromUs, source: null }];
  yield { name: isDeadlock ? "deadlock" : "lock held", sentence, evidence };
}

/** Finds the nodes that answer none of the requests that they received, or that they were sent. */
export function* silentNodes(period: Period, which: "received" | "was sent"): Generator<Stall> {
  const { messages, naming, recorder } = period;
  if (!recorder.messages.some(({ isSent, summary }) => isSent && summary.reply)) return;
  for (const { nodeId, role, term, atUs } of period.running) {
    const last = period.select(nodeId, "sent reply").at(-1);
    const sentUs = period.select(nodeId, "sent request").at(-1)?.atUs ?? 0;
    // The tracer prints a reply to every request, but other programs may ignore some requests.
    const activeUs = Math.max(last?.atUs ?? 0, ...(recorder.isTraced ? [] : [sentUs, atUs]));
    const isOpen = (each: MessageRecord): boolean =>
      each.atUs > activeUs && !each.summary.reply && each.summary.term >= term;
    const got = period.select(nodeId, "got request").filter(isOpen);
    const sent = messages.filter((each) => each.isSent && each.peerId === nodeId && isOpen(each));
    // A follower that is merely cut off would start an election.
    const isIdle = role === "follower" && period.isOverdue(activeUs, REPEATS);
    const requests = which === "was sent" && isIdle && !recorder.isTraced ? sent : got;
    if (!period.persists(requests) || !period.isOverdue(requests[0]!.atUs, REPEATS)) continue;
    const sentence = `${naming.Node(nodeId)} has answered none of the ${requests.length} requests that it ${which} in the last ${formatMicroseconds(period.toUs - requests[0]!.atUs)}.`;
    yield { name: "silent node", sentence, evidence: [...requests.slice(0, REPEATS), last] };
  }
}

export function* ignoredTerms(period: Period): Generator<Stall> {
  for (const { nodeId, role, term } of period.connected) {
    // A node may ignore vote requests while it has a leader (section 6).
    const later = period.messages.filter(({ isSent, summary, rpc, ...own }) => {
      const counts = rpc === "append" || (rpc === "vote" && summary.reply);
      const isCurrent = !summary.reply || own.role === (rpc === "vote" ? "candidate" : "leader");
      return own.nodeId === nodeId && !isSent && counts && isCurrent && summary.term > term;
    });
    if (!period.persists(later)) continue;
    const sentence = `${period.naming.Node(nodeId)} is still ${role} in term ${term}, although ${later.length} messages have told it of a later term, most recently term ${later.at(-1)!.summary.term}.`;
    const sent = period.messages.findLast((each) => each.nodeId === nodeId && each.isSent);
    const evidence = [...later.slice(-REPEATS), sent];
    yield { name: role === "leader" ? "stale leader" : "stale term", sentence, evidence };
  }
}
