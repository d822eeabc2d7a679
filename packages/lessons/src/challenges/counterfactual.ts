/**
 * Replays the actions of a run on a cluster with a different rule of Raft missing, or with none.
 */
import type { ClusterAction } from "@raftarium/faults";
import {
  messageKey,
  type MessageFlight,
  type MessageSummary,
  type Observation,
} from "@raftarium/observer";
import type { RemovableRule } from "@raftarium/sim-cluster/variants";
import type { RuleDecision } from "../rules/decision.ts";
import { RuleTracer } from "../rules/tracer.ts";
import { GoalTracker } from "./goal-tracker.ts";
import type { Goal } from "./goals.ts";
import { ObservedRun, type RunWithEndTime } from "./observed-run.ts";

type Observer = { take(observation: Observation): void };

/**
 * The maximum time between corresponding events of two runs. Once the runs have diverged, they
 * sample different latencies.
 */
const SKEW_US = 10_000;

/** Returns the message of the other run that corresponds to `original`, if there is one. */
function counterpartOf(
  original: MessageFlight,
  others: readonly MessageFlight[],
): MessageFlight | undefined {
  const agreeOn = (
    candidates: readonly MessageFlight[],
    fields: readonly (keyof MessageSummary)[],
  ) =>
    candidates.filter(({ message }) =>
      fields.every((field) => message[field] === original.message[field]),
    );
  const onRoute = others.filter(
    ({ source, target }) => source === original.source && target === original.target,
  );
  const similar = agreeOn(onRoute, ["kind", "reply", "term"]);
  const equal = agreeOn(similar, ["prevLogIndex", "entryCount", "matchIndex"]);
  return equal.find(({ key }) => key === original.key) ?? equal[0] ?? similar[0];
}

/**
 * Translates an action of the run `from` for the run `to`. Messages are numbered in send order, so
 * the same id can name different messages in the two runs. Returns null if the action's message
 * does not exist in `to`.
 */
function translate(
  action: ClusterAction,
  from: ObservedRun,
  to: ObservedRun,
): ClusterAction | null {
  if (action.kind !== "step" || !("messageId" in action.step)) return action;
  const original = from.view.messages.get(messageKey(action.step.messageId));
  const found = original && counterpartOf(original, to.messages);
  return found === undefined
    ? null
    : { kind: "step", step: { ...action.step, messageId: found.id } };
}

/** Runs two clusters in lockstep: the original, and a twin that differs in its missing rule. */
class Twins {
  readonly #original: ObservedRun;
  readonly twin: ObservedRun;
  #actionCount = 0;

  constructor(
    { run }: RunWithEndTime,
    missingRule: RemovableRule | null,
    observers: readonly Observer[] = [],
  ) {
    const { missingRule: _, ...correct } = run;
    this.#original = new ObservedRun(run, observers[0]);
    this.twin = new ObservedRun(
      missingRule === null ? correct : { ...correct, missingRule },
      observers[1],
    );
  }

  /** Continues with the remaining actions of `run`, and returns the twin's run so far. */
  continueTo({ run, atUs }: RunWithEndTime): RunWithEndTime {
    const both = [this.#original, this.twin];
    for (const timed of run.actions.slice(this.#actionCount)) {
      for (const { cluster } of both) cluster.run(timed.atUs);
      const translated = translate(timed.action, this.#original, this.twin);
      this.#original.act(timed.action);
      if (translated !== null) this.twin.act(translated);
    }
    this.#actionCount = run.actions.length;
    for (const { cluster } of both) cluster.run(atUs);
    return this.twin.moment;
  }
}

/**
 * Returns a run with the same actions on a cluster that lacks `missingRule`, or on correct Raft if
 * `missingRule` is null.
 */
export function withMissingRule(
  end: RunWithEndTime,
  missingRule: RemovableRule | null,
): RunWithEndTime {
  if (end.run.actions.some(({ action }) => action.kind === "step")) {
    return new Twins(end, missingRule).continueTo(end);
  }
  const { missingRule: _, ...run } = end.run;
  return { run: missingRule === null ? run : { ...run, missingRule }, atUs: end.atUs };
}

export interface CorrectRaftReplay {
  readonly start: RunWithEndTime;
  /**
   * The run up to the decision at which the rule prevents the failure, or the whole run if there is
   * no such decision.
   */
  readonly end: RunWithEndTime;
  readonly decision: RuleDecision | null;
  /** True if the actions also reach the goal on correct Raft, which is possible in an exercise. */
  readonly reachesGoal: boolean;
}

/**
 * Replays a run that reached its goal on correct Raft, and finds the decision at which the restored
 * rule changes the outcome.
 */
export function replayWithRule(
  start: RunWithEndTime,
  win: RunWithEndTime,
  goal: Goal,
): CorrectRaftReplay {
  const rule = win.run.missingRule;
  const [faulty, correct, tracker] = [
    new RuleTracer(),
    new RuleTracer(),
    new GoalTracker(goal, start.atUs),
  ];
  const isAboutRule = ({ rules }: RuleDecision): boolean => rules.some((each) => each === rule);
  // Keep only the decisions about the missing rule. Under load, the others would fill the memory.
  // A refused PreVote stays too, because its rule is known only once its candidate has the reply.
  const isKept = (decision: RuleDecision): boolean =>
    isAboutRule(decision) || (decision.effect === "prevented" && decision.rules[0] === "pre-vote");
  const keepRelevant = (tracer: RuleTracer): Observer => ({
    take(observation) {
      tracer.take(observation);
      while (tracer.decisions.length > 0 && !isKept(tracer.decisions.at(-1)!))
        tracer.decisions.pop();
      if (tracer === correct) tracker.take(observation);
    },
  });
  const twins = new Twins(start, null, [keepRelevant(faulty), keepRelevant(correct)]);
  const twinStart = twins.continueTo(start);
  correct.decisions.length = 0;
  const { run } = twins.continueTo(win);
  twins.twin.cluster.run(win.atUs + SKEW_US);
  const decisive = faulty.decisions.findLast(({ effect }) => effect === "violated");
  const prevented = correct.decisions
    .filter(isAboutRule)
    .filter(({ effect }) => effect === "prevented");
  const sinceUs = decisive?.fromUs ?? Infinity;
  const decision =
    prevented.find(({ fromUs }) => fromUs === sinceUs) ??
    prevented.find(({ fromUs }) => fromUs >= sinceUs - SKEW_US) ??
    prevented.at(-1) ??
    null;
  const reachesGoal = tracker.reached !== null;
  const stop = tracker.reached ?? decision ?? win;
  const end = shortestRunWith(run, twinStart, stop.atUs, (tracer) =>
    reachesGoal || decision === null
      ? false
      : tracer.decisions.some(({ atUs, text }) => atUs === decision.atUs && text === decision.text),
  );
  return { start: twinStart, end, decision: reachesGoal ? null : decision, reachesGoal };
}

/**
 * Cuts a run at `atUs`. Actions on a frozen cluster share one virtual time, so `isDone` selects the
 * last of them to keep.
 */
function shortestRunWith(
  run: RunWithEndTime["run"],
  start: RunWithEndTime,
  atUs: number,
  isDone: (tracer: RuleTracer) => boolean,
): RunWithEndTime {
  const tracer = new RuleTracer();
  const observed = new ObservedRun(run, tracer).replay(start);
  for (const timed of run.actions.slice(start.run.actions.length)) {
    if (timed.atUs > atUs) break;
    observed.cluster.run(timed.atUs);
    if (isDone(tracer)) break;
    observed.act(timed.action);
  }
  observed.cluster.run(atUs);
  return observed.moment;
}
