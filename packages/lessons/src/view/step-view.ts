/** Derives the view of a lesson's current step from what the step and its tasks declare. */
import { committedIndex, nodeById, type ClusterView } from "@raftarium/observer";
import { requestOutcomeOf } from "../conditions/requests.ts";
import { LESSONS } from "../lessons/index.ts";
import { currentStepOf, stepsBefore, stepsOf, type LessonProgress } from "../progress.ts";
import { RESET_REQUEST_PREFIX } from "../request-ids.ts";
import { requestMarksOf } from "./marks.ts";
import type { StageMark, StageView } from "./stage-view.ts";

/** Returns true if the nodes that a mark is about have not changed since the mark was made. */
function stillApplies(mark: StageMark, then: ClusterView, now: ClusterView): boolean {
  return (
    mark.kind === "request" ||
    then.nodes.every(({ nodeId, health, term, lastIndex }) => {
      if ("nodeId" in mark && mark.nodeId !== nodeId) return true;
      const node = nodeById(now, nodeId);
      return node?.health === health && node.term === term && node.lastIndex === lastIndex;
    })
  );
}

/** Returns the cluster view with which the current step began, even if the step is complete. */
function startOf(progress: LessonProgress): ClusterView {
  const { at, results, start, begun } = progress;
  return at < results.length ? (results[stepsBefore(progress) - 1]?.view ?? begun) : start;
}

function marksOf(progress: LessonProgress, view: ClusterView): readonly StageMark[] {
  const { lesson, at, results } = progress;
  const { marks = [], evidence = [] } = currentStepOf(progress).view;
  const result = results[at];
  const start = startOf(progress);
  const context = { view, start, names: (result ?? progress).names };
  const found = [
    ...marks.flatMap((marker) => marker(context)),
    ...(result === undefined || result.skipped !== undefined
      ? []
      : evidence
          .flatMap((marker) => marker({ ...context, view: result.view }))
          .filter((mark) => stillApplies(mark, result.view, view))),
  ];
  if (found.some(({ kind }) => kind === "request")) return found;
  const asked = stepsOf(lesson).flatMap(({ tasks }) =>
    tasks.flatMap(({ request }) => request ?? []),
  );
  const requests = [...view.requests.values()].filter(({ requestId, write, intent, key }) => {
    const before = start.requests.get(requestId);
    if (before !== undefined && requestOutcomeOf(before, { ...context, view: start }) !== null)
      return false;
    return asked.some(
      (each) =>
        (each.operation === "put") === write && each.key === (intent?.writes[0]?.key ?? key),
    );
  });
  return [...found, ...requestMarksOf(requests, view)];
}

/** Returns the first index to show. The log of real processes also has the lesson's earlier rounds. */
function findFirstIndex(progress: LessonProgress): number {
  if (currentStepOf(progress).view.hidesHistory) return committedIndex(startOf(progress));
  const { requests } = progress.results[progress.at]?.view ?? progress.start;
  const resets = [...requests.values()].filter(({ requestId }) =>
    requestId.startsWith(RESET_REQUEST_PREFIX),
  );
  return resets.at(-1)?.index ?? 0;
}

export function stepViewOf(progress: LessonProgress): StageView {
  const { lesson, at } = progress;
  const step = currentStepOf(progress);
  const {
    marks: _marks,
    evidence: _evidence,
    introduces: _introduces,
    hidesHistory: _hidesHistory,
    headline,
    ...layout
  } = step.view;
  const course = LESSONS.flatMap(stepsOf);
  const [earlier, later] = [
    stepsOf(lesson).slice(0, at + 1),
    course.slice(course.indexOf(step) + 1),
  ];
  return {
    ...layout,
    fromIndex: Math.max(1, findFirstIndex(progress)),
    controls: [
      ...step.tasks.flatMap(({ needs = [] }) => needs),
      ...(progress.start.nodes.length > 1 ? (["endpoint"] as const) : []),
    ],
    hidden: later.flatMap(({ view }) => view.introduces ?? []),
    legend: earlier.flatMap(({ view }) => view.introduces ?? []),
    marksOf: (view) => marksOf(progress, view),
    headlineOf: (view) =>
      headline?.when({ view, start: startOf(progress), names: progress.names })
        ? headline.text
        : undefined,
  };
}
