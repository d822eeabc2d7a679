/** Tells whether the page's cluster may be replaced. The code that replaces it is loaded on demand. */
import { isAttached } from "@raftarium/observer";
import { challengeNavigation } from "../state/challenge-navigation.ts";
import { useServices, useStore, useTimeline } from "../state/hooks.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";

/** Returns false for attached nodes, recordings and copies, and for lessons and challenges. */
export function useCanStartOver(): boolean {
  const { simulation, source } = useServices();
  const hasAttachedNodes = useTimeline(({ view }) => view.nodes.some(isAttached));
  const isLesson = useStore(lessonNavigation).shown === "lesson";
  const isChallenge = useStore(challengeNavigation).shown === "challenge";
  const isOwn =
    simulation === null ? source.commands.startOver !== undefined : simulation.origin === null;
  return isOwn && !hasAttachedNodes && !isLesson && !isChallenge;
}
