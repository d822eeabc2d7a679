/**
 * Navigation state of the lessons. It is kept apart from the lesson content, which loads lazily.
 */
import { isSlide } from "./framed.ts";
import { createStore } from "./store.ts";

export interface LessonsPlace {
  readonly shown: "nothing" | "list" | "lesson";
  /** The lesson named in the URL, as in `?lesson=a-write`, or null if there is none. */
  readonly name: string | null;
  /** True in lecture mode, which shows only the stage, the headline, the lesson and the log. */
  readonly isLecture: boolean;
  /** True if the current step sends a client request and therefore needs the client panel. */
  readonly isAsking: boolean;
  /** Counts completed lesson steps. Automatic stepping stops when this value changes. */
  readonly happened: number;
}

const parameters = new URLSearchParams(location.search);
const name = parameters.get("lesson");

export const lessonsPlace = createStore<LessonsPlace>({
  shown: name === null ? "nothing" : "lesson",
  name,
  isLecture: name !== null && (parameters.has("lecture") || isSlide()),
  isAsking: false,
  happened: 0,
});

export interface LessonWay {
  /** Runs the lesson on real processes instead of a simulated cluster. */
  readonly isReal?: boolean;
  readonly isLecture?: boolean;
}

/** Returns the relative URL of a lesson. */
export function lessonAddress(lesson: string, { isReal, isLecture }: LessonWay = {}): string {
  return `?lesson=${lesson}${isReal === true ? "&real" : ""}${isLecture === true ? "&lecture" : ""}`;
}

export function toggleLessons(): void {
  const place = lessonsPlace.get();
  if (place.shown !== "nothing") lessonsPlace.change({ shown: "nothing", isLecture: false });
  else lessonsPlace.change({ shown: place.name === null ? "list" : "lesson" });
}

/** Switches to another lesson without reloading the page. */
export function takeLesson(taken: string): void {
  history.pushState(null, "", lessonAddress(taken, { isLecture: lessonsPlace.get().isLecture }));
  lessonsPlace.change({ shown: "lesson", name: taken });
}

// Each browser history entry refers to a different cluster, so reload on back and forward.
addEventListener("popstate", () => location.reload());

// Expose the state as attributes of the root element, which CSS uses to change the grid.
const mark = (): void => {
  const { isLecture, isAsking, shown } = lessonsPlace.get();
  document.documentElement.toggleAttribute("data-asking", isAsking);
  document.documentElement.toggleAttribute("data-lecture", isLecture && shown === "lesson");
};
lessonsPlace.subscribe(mark);
mark();
