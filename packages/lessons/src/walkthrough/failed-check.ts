/** Shows the step during which a check of the simulator failed, which need not be the cause. */
import { capitalized, invariantName, messageName, sentences } from "@raftarium/narration";
import type { ReplaySubject } from "@raftarium/narration";
import type { BodyOf, ViolationView } from "@raftarium/observer";
import type { Decision } from "../rules/decision.ts";
import { mark } from "../rules/evidence.ts";
import { compareRequest } from "../rules/replies.ts";
import { brokenDecision, causeSelector, type Cause } from "./cause.ts";
import { decided, type Moment, type Selector, type TimedDecision } from "./decision.ts";

export type FailedCheck = Extract<ReplaySubject, { kind: "failed-check" }>;

/** Returns null unless the violation was detected during a node's step. */
export function failedCheckLineOf(
  { invariant, stepNodeId: nodeId, atUs }: ViolationView,
  cause: Cause | null,
): { readonly title: string; readonly subject: FailedCheck; readonly note: string } | null {
  if (nodeId === undefined) return null;
  const title = `A check failed at node ${nodeId}`;
  const subject = { kind: "failed-check", nodeId, fromUs: atUs, toUs: atUs } as const;
  const failed = `The check “${invariantName(invariant)}” failed during this step.`;
  if (cause?.nodeId === nodeId && cause.toUs === atUs)
    return { title, subject, note: `${failed} This step led to the violation.` };
  if (cause === null || cause.toUs >= atUs)
    return { title, subject, note: `${failed} The cause may be this step or an earlier one.` };
  return {
    title,
    subject: { ...subject, fromUs: cause.fromUs, earlier: cause },
    note: `${failed} Before that, node ${cause.nodeId} broke a rule.`,
  };
}

export function failedCheckSelector({ nodeId, toUs, earlier }: FailedCheck): Selector {
  const earlierSelector = earlier && causeSelector(earlier);
  /** The rule that the node broke in its latest step, or else the message that it received. */
  let latest: Decision | undefined;
  return {
    take(moment) {
      const { body } = moment;
      if (moment.timeUs < toUs) return earlierSelector?.take(moment) ?? [];
      if (moment.nodeId !== nodeId) return [];
      if (body.kind === "invariant-violated" && body.stepNodeId === nodeId)
        return failure(moment, body, latest);
      if (body.kind === "message-received") latest = receipt(moment, body);
      else latest = brokenDecision(moment)[0] ?? latest;
      return [];
    },
  };
}

function receipt({ before, inbox }: Moment, { id, message }: BodyOf<"message-received">): Decision {
  return {
    action: `handles node ${id.source}'s ${messageName(message)}`,
    mark: mark("failed a check", "no"),
    messages: inbox.slice(-1),
    ...compareRequest({ senderId: id.source, message, receiver: before }),
  };
}

function failure(
  moment: Moment,
  { invariant, explanation }: BodyOf<"invariant-violated">,
  latest: Decision | undefined,
): readonly TimedDecision[] {
  // An exception's message is followed by its stack.
  const sentence = sentences(capitalized(explanation.split("\n")[0]!)).join("");
  return decided(moment, {
    ...(latest ?? { action: "takes a step", mark: mark("failed a check", "no") }),
    failedCheck: { invariant, sentence },
    series: undefined,
    isInferred: false,
  });
}
