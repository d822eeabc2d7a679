/** Describes how a node wins, steps down or fails, which can matter to any line. */
import { hasProcess, isCampaigning, type BodyOf } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { mark } from "../rules/evidence.ts";
import { explainRole, isActive } from "../rules/roles.ts";
import { decided, isStep, type Moment, type Selector } from "./decision.ts";

/** Returns the decision behind any change of a node's role, term or leader. */
export function roleChange(moment: Moment): Decision | null {
  const verdict = moment.body.kind === "role-changed" ? explainRole(moment, moment.body) : null;
  return isStep(verdict) ? verdict : null;
}

/** Returns the decision if a node wins an election, or stops leading or campaigning. */
export function roleDecision(moment: Moment): Decision | null {
  const { body, before } = moment;
  if (body.kind !== "role-changed" || isCampaigning(body) || body.role === before.role) return null;
  return body.role === "leader" || isActive(before) ? roleChange(moment) : null;
}

/** Selects the one decision with which a leader steps down at a given time. */
export function stepDownSelector(leaderId: NodeId, atUs: number): Selector {
  return {
    take(moment) {
      const isOurs = moment.nodeId === leaderId && moment.timeUs === atUs;
      return decided(
        moment,
        isOurs && moment.before.role === "leader" ? roleDecision(moment) : null,
      );
    },
  };
}

/** Returns the fault if a node crashes, stops or is paused at this moment. */
export function failureOf({ body, before }: Moment): Decision | null {
  if (body.kind !== "health-changed" || !hasProcess(before) || before.health === body.health)
    return null;
  if (body.health === "paused")
    return { action: "{is|are} paused", mark: mark("paused", "no"), isShareable: true };
  const action = body.health === "crashed" ? "crash{es|}" : "stop{s|}";
  return hasProcess(body) ? null : { action, mark: mark("down", "no"), isShareable: true };
}

/** Returns the change if a node becomes the leader at this moment, or ceases to act as one. */
export function leadershipChange(moment: Moment): Decision | null {
  const { before, body } = moment;
  const leads =
    before.role === "leader" || (body.kind === "role-changed" && body.role === "leader");
  const change = leads ? roleDecision(moment) : null;
  // A busy node reports its entries late, so their order relative to this change may be unknown.
  return change ? { ...change, isInferred: true } : leads ? failureOf(moment) : null;
}

/** Describes a message that did not reach its receiver. */
export function lossOf(
  { before }: Moment,
  { id: { source }, target, message, reason }: BodyOf<"message-dropped">,
  content: string,
): Decision {
  const fault =
    reason === "cut" ? "the {link is|links are} cut" : "the {message is|messages are} lost";
  const cause = `, because ${hasProcess(before) ? fault : "{it is|they are} down"}`;
  const action = `{does|do} not receive the ${message.reply ? "voters' replies" : "candidates' requests"}`;
  return {
    action: `{does|do} not receive ${content}`,
    reason: ` from node ${source}${cause}`,
    ...(message.kind.endsWith("vote") && { summary: { action, reason: cause } }),
    mark: mark("unreached", "no"),
    messages: [{ source, target, message, isLost: true }],
    series: `lost ${source}`,
    isShareable: true,
  };
}
