/** A one-line banner that offers the first lesson to first-time visitors. */
import { readLocalStorage, writeLocalStorage } from "../state/browser-storage.ts";
import { useCommands } from "../state/hooks.ts";
import { LessonLink } from "./lesson-link.tsx";

const KEY = "raftarium.visited";

/**
 * Offer the lesson only on the first visit. Do not offer it inside an iframe, or if local storage
 * cannot record the visit.
 */
const isFirstVisit =
  readLocalStorage(KEY) === null && writeLocalStorage(KEY, "yes") && window.parent === window;

export function FirstVisitBanner() {
  const { unavailable } = useCommands();
  if (!isFirstVisit || unavailable !== null) return null;
  return (
    <p className="first-visit">
      New to Raft? <LessonLink name="why-consensus">Why consensus</LessonLink>
      <span> · 4 min</span>
    </p>
  );
}
