/** Where somebody is with the lessons. Small: what is large comes when a lesson is opened. */
import { isSlide } from "./framed.ts";
import { createStore } from "./store.ts";

export interface LessonsPlace {
  readonly shown: "nothing" | "list" | "lesson";
  /** Of the address: `?lesson=a-write`. null: none. */
  readonly name: string | null;
  /** For a room full of people: stage, sentence, lesson and log alone. */
  readonly isLecture: boolean;
  /** The step is about asking the cluster for something: the client panel is needed. */
  readonly isAsking: boolean;
  /** How many steps have happened by now: whoever walks towards one stops there. */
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
  /** On real processes; else on a simulated cluster. */
  readonly isReal?: boolean;
  readonly isLecture?: boolean;
}

/** The address of a lesson. */
export function lessonAddress(lesson: string, { isReal, isLecture }: LessonWay = {}): string {
  return `?lesson=${lesson}${isReal === true ? "&real" : ""}${isLecture === true ? "&lecture" : ""}`;
}

export function toggleLessons(): void {
  const place = lessonsPlace.get();
  if (place.shown !== "nothing") lessonsPlace.change({ shown: "nothing", isLecture: false });
  else lessonsPlace.change({ shown: place.name === null ? "list" : "lesson" });
}

/** Another lesson is taken, without loading the page again. */
export function takeLesson(taken: string): void {
  history.pushState(null, "", lessonAddress(taken, { isLecture: lessonsPlace.get().isLecture }));
  lessonsPlace.change({ shown: "lesson", name: taken });
}

// Back in the browser's history there is another cluster.
addEventListener("popstate", () => location.reload());

// The grid of the page is the shell's; a mark on the root says so.
const mark = (): void => {
  const { isLecture, isAsking, shown } = lessonsPlace.get();
  document.documentElement.toggleAttribute("data-asking", isAsking);
  document.documentElement.toggleAttribute("data-lecture", isLecture && shown === "lesson");
};
lessonsPlace.subscribe(mark);
mark();
