/** Navigation state of the challenges. It is kept apart from their content, which loads lazily. */
import { lessonNavigation } from "./lesson-navigation.ts";
import { createStore } from "../base/store.ts";

export interface ChallengeNavigation {
  readonly shown: "nothing" | "list" | "challenge" | "editor";
}

/** Returns true if the page's URL names a challenge or contains an exercise. */
function isChallengeUrl(): boolean {
  const parameters = new URLSearchParams(location.search);
  return !parameters.has("lesson") && (parameters.has("challenge") || parameters.has("exercise"));
}

export const challengeNavigation = createStore<ChallengeNavigation>({
  shown: isChallengeUrl()
    ? "challenge"
    : new URLSearchParams(location.search).has("editor")
      ? "editor"
      : "nothing",
});

/** Closes the list or the editor, and returns to the page's challenge if it has one. */
export function closeChallenges(): void {
  challengeNavigation.change({ shown: isChallengeUrl() ? "challenge" : "nothing" });
}

export function toggleChallenges(): void {
  if (challengeNavigation.get().shown === "list") return closeChallenges();
  lessonNavigation.change({ shown: "nothing", isLecture: false });
  challengeNavigation.change({ shown: "list" });
}

// Lessons and challenges share one place in the right column.
lessonNavigation.subscribe(() => {
  if (lessonNavigation.get().shown !== "nothing") closeChallenges();
});
