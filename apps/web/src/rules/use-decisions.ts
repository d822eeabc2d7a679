/** Finds the nodes' decisions, which are applications of Raft's rules, near a recorded moment. */
import { RuleTracer, type RuleDecision } from "@raftarium/lessons/rules";
import type { Chunk, MessageFlight } from "@raftarium/observer";
import { createChunkLoader } from "@raftarium/recording";
import { useEffect, useMemo, useState } from "react";
import { useServices, useThrottledView } from "../state/hooks.ts";
import type { UiRecording } from "../state/recording.ts";

const RETRY_MS = 100;
const NO_DECISIONS: readonly RuleDecision[] = [];

/**
 * Returns a function that finds the decisions in the recording chunks around a time. As the last
 * chunk grows, only its new observations are traced.
 */
function createDecisionFinder(recording: UiRecording) {
  const open = createChunkLoader();
  let traced: {
    readonly tracer: RuleTracer;
    readonly first: Chunk["keyframe"];
    count: number;
  } | null = null;
  /** Returns null while a chunk is being decompressed. */
  return (atUs: number): readonly RuleDecision[] | null => {
    const [around] = recording.between(atUs, atUs);
    // Include the previous chunk, which holds the requests for this chunk's first replies.
    const stored = recording.between((around?.fromUs ?? atUs) - 1, atUs);
    const chunks = stored.flatMap((each) => open(each) ?? []);
    const first = chunks[0]?.keyframe;
    if (first === undefined || chunks.length < stored.length) return null;
    if (traced?.first !== first) traced = { tracer: new RuleTracer(first), first, count: 0 };
    const observations = chunks.flatMap((chunk) => chunk.observations);
    for (const observation of observations.slice(traced.count)) traced.tracer.take(observation);
    traced.count = Math.max(traced.count, observations.length);
    return traced.tracer.decisions;
  };
}

/** Returns the decisions around a time, oldest first. Pass null for the displayed moment. */
export function useDecisions(atUs: number | null): readonly RuleDecision[] {
  const recording = useServices().timeline.recording();
  const { view } = useThrottledView();
  const find = useMemo(() => createDecisionFinder(recording), [recording]);
  const [attempt, setAttempt] = useState(0);
  const decisions = find(atUs ?? view.timeUs);
  useEffect(() => {
    if (decisions !== null) return undefined;
    const timer = setTimeout(() => setAttempt(attempt + 1), RETRY_MS);
    return () => clearTimeout(timer);
  }, [decisions, attempt]);
  return decisions ?? NO_DECISIONS;
}

/** Returns the decisions that caused a message or were caused by it. */
export function decisionsAbout(
  { key }: MessageFlight,
  decisions: readonly RuleDecision[],
): readonly RuleDecision[] {
  return decisions.filter(({ messageKeys }) => messageKeys.includes(key));
}

/** Returns the decisions that were being made at a time. */
export function decisionsAt(
  us: number,
  decisions: readonly RuleDecision[],
): readonly RuleDecision[] {
  return decisions.filter(({ fromUs, atUs }) => fromUs <= us && us <= atUs);
}

/**
 * Returns the decision to highlight: a violation, or else the last one that is not routine,
 * preferably one that involves several messages.
 */
export function mainDecision(decisions: readonly RuleDecision[]): RuleDecision | undefined {
  return (
    decisions.find(({ effect }) => effect === "violated") ??
    decisions.findLast(
      ({ effect, messageKeys }) => effect !== "routine" && messageKeys.length > 1,
    ) ??
    decisions.findLast(({ effect }) => effect !== "routine") ??
    decisions.at(-1)
  );
}
