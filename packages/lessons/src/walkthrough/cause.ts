/**
 * Finds the decision behind an invariant violation. A node that lacks a rule breaks it many times
 * without harm, so a vote, a commit or a read counts only if its harm was observed too.
 */
import { reportedAccountOf, requestLineOf, spansToText } from "@raftarium/narration";
import type { ReplaySubject, Story } from "@raftarium/narration";
import { lacksEntry, termAt } from "@raftarium/observer";
import type { ClusterNode, ClusterView, Observation, ViolationView } from "@raftarium/observer";
import { RuleTracer, type TracedObservation } from "../rules/tracer.ts";
import { mark } from "../rules/evidence.ts";
import { decided, type Moment, type Selector, type TimedDecision } from "./decision.ts";
import type { WalkthroughStep } from "./join.ts";
import { replyDecision } from "./replies.ts";
import { roleDecision } from "./roles.ts";

/** A decision that broke a rule, from the input that caused it to the node's report. */
export type Cause = Extract<ReplaySubject, { kind: "broken-rule" }>;

type Suspect = Omit<TracedObservation, "view">;

/** Bounds the number of walkthroughs that are searched for the cause. */
const LINES_MAX = 10;

export class CauseFinder {
  readonly #violation: ViolationView;
  readonly #tracer: RuleTracer;
  readonly #suspects: Suspect[] = [];
  /** The winner of each election, with the log and the votes that it had when it won. */
  readonly #winners: ClusterNode[];

  /** @param start the view before the first observation. */
  constructor(violation: ViolationView, start: ClusterView) {
    this.#violation = violation;
    this.#tracer = new RuleTracer(start);
    this.#winners = start.nodes.filter(({ role }) => role === "leader");
  }

  take(observation: Observation): void {
    const traced = this.#tracer.trace(observation);
    if (traced === null) return;
    const { body, before, view, verdict, request, timeUs } = traced;
    // A reply that waits for the disk can follow the violation that its request caused.
    if ((request?.atUs ?? timeUs) > this.#violation.atUs) return;
    if (body.kind === "role-changed" && body.role === "leader")
      this.#winners.push({ ...before, term: body.term });
    if (verdict?.effect !== "violated") return;
    const isCurrentRead =
      body.kind === "read-confirmed" &&
      view.nodes.every(({ commitIndex }) => commitIndex <= body.index);
    if (!isCurrentRead) this.#suspects.push(traced);
  }

  /** Returns the last harmful decision before the violation, or null if none was recorded. */
  finish(): Cause | null {
    const found = this.#suspects.findLast((each) => this.#isHarmful(each));
    if (found === undefined) return null;
    const { nodeId, request, timeUs } = found;
    return { kind: "broken-rule", nodeId, fromUs: request?.atUs ?? timeUs, toUs: timeUs };
  }

  #isHarmful({ nodeId, body, before, request, verdict }: Suspect): boolean {
    const { invariant } = this.#violation;
    if (body.kind === "read-confirmed" || body.kind === "applied")
      return invariant === "linearizability";
    if (body.kind === "role-changed")
      return invariant === "election safety" || invariant === "leader completeness";
    if (body.kind === "commit-advanced") {
      const term = termAt(before, body.commitIndex) ?? before.term;
      const isLost = this.#winners.some(
        (winner) => winner.term > before.term && lacksEntry(winner, body.commitIndex, term),
      );
      return isLost || invariant === "committed is durable";
    }
    if (request?.message.kind === "pre-vote") return false;
    if (request === undefined || !verdict!.rules.includes("up-to-date")) return true;
    return this.#winners.some(
      (winner) =>
        winner.nodeId === request.senderId &&
        winner.term === request.message.term &&
        winner.votesGranted.includes(nodeId),
    );
  }
}

/** Lists the lines whose walkthroughs may include the cause, and finally the cause by itself. */
export function linesAround(
  cause: Cause,
  story: Story,
  view: ClusterView,
): readonly { readonly title: string; readonly subject: ReplaySubject }[] {
  const requests = story.listedRequests(view).map((request) => {
    const { title, subject, replay } = requestLineOf(view, reportedAccountOf(request));
    return { title: `${spansToText(title)} ${subject}`, replay };
  });
  const others = story.linesAt(view).map((line) => ({ ...line, title: spansToText(line.title) }));
  const lines = [...requests, ...others]
    .flatMap(({ title, replay }) => (replay === undefined ? [] : { title, subject: replay }))
    .filter(
      ({ subject: { fromUs, toUs = Infinity } }) => fromUs <= cause.toUs && cause.fromUs <= toUs,
    )
    .toSorted((a, b) => b.subject.fromUs - a.subject.fromUs);
  return [
    ...lines.slice(0, LINES_MAX),
    { title: `Node ${cause.nodeId} broke a rule`, subject: cause },
  ];
}

/** Returns the position of the cause among the steps, or -1. */
export function positionOf(cause: Cause, steps: readonly WalkthroughStep[]): number {
  return steps.findIndex(({ decisions }) =>
    decisions.some(
      ({ nodeId, atUs, violation }) =>
        violation !== undefined && nodeId === cause.nodeId && atUs === cause.toUs,
    ),
  );
}

/** Selects a cause that belongs to no line of the story, such as a commit of the background load. */
export function causeSelector({ nodeId, toUs }: Pick<Cause, "nodeId" | "toUs">): Selector {
  return {
    take: (moment) =>
      moment.nodeId === nodeId && moment.timeUs === toUs ? brokenDecision(moment) : [],
  };
}

/** Returns the moment's decision if it broke a rule. */
export function brokenDecision(moment: Moment): readonly TimedDecision[] {
  if (moment.verdict?.effect !== "violated") return [];
  const isInferred = moment.request !== undefined;
  const minor = { ...moment.verdict, mark: mark("broke a rule", "no"), isInferred };
  const messages = moment.body.kind === "votes-changed" ? moment.inbox.slice(-1) : [];
  return decided(moment, replyDecision(moment) ?? roleDecision(moment) ?? { ...minor, messages });
}
