/** Derives the view of a challenge or an exercise from its goal and the state of play. */
import { entryAt, type ClusterView, type EntryView } from "@raftarium/observer";
import type { RuleDecision } from "../rules/decision.ts";
import type { ClientFormValues } from "../task.ts";
import { requestMarksOf, storedValues, votes } from "../view/marks.ts";
import { nodeMark, type ControlName, type StageMark, type StageView } from "../view/stage-view.ts";
import type { Challenge } from "./challenge.ts";
import type { GoalReached } from "./goal-tracker.ts";
import { propertyBrokenBy, type Goal } from "./goals.ts";
import type { RunWithEndTime } from "./observed-run.ts";

export interface PlayState {
  readonly reached: GoalReached | null;
  /** True once the learner has let a won run continue. */
  readonly hasRunOn: boolean;
  /** The decision that broke the missing rule or, on correct Raft, applied it. */
  readonly decision: RuleDecision | null;
}

/** Marks a committed entry, and each log that lacks it or has another entry in its place. */
function lossMarksOf({ index, term, intent }: EntryView, view: ClusterView): readonly StageMark[] {
  const lacking = view.nodes.filter((node) => entryAt(node, index)?.term !== term);
  const name = intent?.writes[0]?.value ?? `entry ${index}`;
  const fate = lacking.length === view.nodes.length ? ", and is gone from every log" : "";
  return [
    { kind: "column", index, text: `${name} was committed here${fate}` },
    // A follower whose log is merely short has lost nothing.
    ...lacking
      .filter(({ lastIndex, role }) => lastIndex >= index || role === "leader")
      .map(({ nodeId }): StageMark => ({
        kind: "cell",
        nodeId,
        index,
        text: `no ${name}`,
        tone: "violation",
      })),
  ];
}

function marksOf(
  { reached, hasRunOn, decision }: PlayState,
  view: ClusterView,
): readonly StageMark[] {
  const isElection = view.nodes.some(({ leaderId }) => leaderId === null);
  const hasFruit = view.nodes.some(({ rows }) => rows.some(({ key }) => key === "fruit"));
  const marks = [
    ...(hasFruit
      ? storedValues("fruit")({ view })
      : isElection && reached === null
        ? votes({ view })
        : []),
    ...requestMarksOf([...view.requests.values()], view),
    ...(reached?.lost === undefined ? [] : lossMarksOf(reached.lost, view)),
  ];
  const evidence = reached?.marks ?? [];
  // The logs keep their evidence, but the nodes' roles change as the run goes on.
  if (hasRunOn) return [...marks, ...evidence.filter(({ kind }) => kind !== "node")];
  if (decision === null) return [...marks, ...evidence];
  const { nodeId, text, effect } = decision;
  const verdict =
    effect === "violated"
      ? [{ kind: "decision", text } as const]
      : [nodeMark(nodeId, "applied the rule", "", "yes")];
  return [...marks, ...verdict, ...evidence];
}

/** Returns the contents with which the client form starts in a challenge. */
export function createStartingForm({ form }: Challenge): ClientFormValues {
  const settings = { nodeId: null, serializable: false, once: false };
  return { operation: "put", key: "fruit", value: "pear", ...settings, ...form };
}

/** @param challenge the built-in challenge, or null for a lecturer's exercise. */
export function challengeViewOf(
  goal: Goal,
  challenge: Challenge | null,
  start: RunWithEndTime,
  state: PlayState,
): StageView {
  const { reached, hasRunOn } = state;
  const brokenProperty = reached === null ? undefined : propertyBrokenBy(goal);
  const hasClient = hasRunOn || challenge === null;
  const tools: readonly ControlName[] = [
    "pending",
    "inspector",
    "heal",
    "endpoint",
    ...(challenge?.controls ?? []),
    ...(hasClient ? (["put", "get"] as const) : []),
    ...(goal.kind === "repeat-write" ? (["retry"] as const) : []),
  ];
  return {
    shows: goal.kind === "two-leaders" && !hasClient ? "ring" : "both",
    ...(start.run.logs !== undefined && { cells: "terms" }),
    ...(goal.kind === "repeat-write" && { cells: "writes" }),
    controls: ["freeze", "step", ...(reached === null || hasRunOn ? tools : [])],
    hidden: [],
    legend: [],
    expectsViolations: true,
    ...(brokenProperty !== undefined && { brokenProperty }),
    ...(brokenProperty !== undefined &&
      !hasRunOn && {
        headlineOf: () => `Time has stopped at the moment when ${brokenProperty} broke.`,
      }),
    marksOf: (view) => marksOf(state, view),
  };
}
