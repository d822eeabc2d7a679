/**
 * Navigation state of the lessons. It is kept apart from the lesson content, which loads lazily.
 */
import { isSlide } from "./framed.ts";
import { createStore } from "../base/store.ts";
import { followHistory } from "./walkthrough-history.ts";

export interface LessonNavigation {
  readonly shown: "nothing" | "list" | "lesson";
  /** The lesson named in the URL, as in `?lesson=a-write`, or null if there is none. */
  readonly name: string | null;
  /** True in lecture mode, which shows the step's view in large type. */
  readonly isLecture: boolean;
  /** Counts completed lesson steps. Automatic stepping stops when this value changes. */
  readonly completedSteps: number;
}

const parameters = new URLSearchParams(location.search);
const name = parameters.get("lesson");

export const lessonNavigation = createStore<LessonNavigation>({
  shown: name === null ? "nothing" : "lesson",
  name,
  isLecture: name !== null && (parameters.has("lecture") || isSlide()),
  completedSteps: 0,
});

export interface LessonUrlOptions {
  /** Runs the lesson on real processes instead of a simulated cluster. */
  readonly isReal?: boolean;
  readonly isLecture?: boolean;
}

/** Returns the relative URL of a lesson. */
export function lessonUrl(lesson: string, { isReal, isLecture }: LessonUrlOptions = {}): string {
  return `?lesson=${lesson}${isReal === true ? "&real" : ""}${isLecture === true ? "&lecture" : ""}`;
}

/** Opens the list of lessons, or closes it and returns to the page's lesson if it has one. */
export function toggleLessons(): void {
  const { shown, name } = lessonNavigation.get();
  lessonNavigation.change({
    shown: shown !== "list" ? "list" : name === null ? "nothing" : "lesson",
  });
}

/** Turns lecture mode on or off. The address keeps the choice for a reload. */
export function toggleLecture(): void {
  const isLecture = !lessonNavigation.get().isLecture;
  const url = new URL(location.href);
  if (isLecture) url.searchParams.set("lecture", "");
  else url.searchParams.delete("lecture");
  history.replaceState(history.state, "", url);
  lessonNavigation.change({ isLecture });
}

/** Switches to another lesson without reloading the page. */
export function openLesson(lesson: string): void {
  history.pushState(null, "", lessonUrl(lesson, { isLecture: lessonNavigation.get().isLecture }));
  lessonNavigation.change({ shown: "lesson", name: lesson });
}

// Except for a walkthrough's, each history entry refers to a different cluster and needs a reload.
addEventListener("popstate", (event) => {
  if (!followHistory(event)) location.reload();
});

// Expose the state as attributes of the root element, which CSS uses to change the grid.
const updateRootAttributes = (): void => {
  const { isLecture, shown } = lessonNavigation.get();
  document.documentElement.toggleAttribute("data-lecture", isLecture && shown === "lesson");
};
lessonNavigation.subscribe(updateRootAttributes);
updateRootAttributes();
