/** The lessons panel in the right column, which shows the list or the active lesson. */
import { LESSONS, type Lesson } from "@raftarium/lessons";
import { useMemo } from "react";
import "../styles/lessons.css";
import { useServices, useStore, type AppServices } from "../state/hooks.ts";
import { LessonController } from "./controller.ts";
import { LessonList } from "./list.tsx";
import { LessonPage, useStepView } from "./page.tsx";
import { lessonNavigation } from "../state/lesson-navigation.ts";

/**
 * The lesson controller is kept when the panel closes, so that reopening the panel resumes the
 * lesson. Switching to another cluster restarts the lesson.
 */
let current: {
  readonly source: AppServices["source"];
  readonly controller: LessonController;
} | null = null;

function controllerFor(lesson: Lesson, services: AppServices): LessonController {
  const { source } = services;
  if (current?.source === source) return current.controller;
  current?.controller.dispose();
  current = { source, controller: new LessonController(lesson, services) };
  return current.controller;
}

function ActiveLesson({ lesson }: { readonly lesson: Lesson }) {
  const services = useServices();
  const controller = useMemo(() => controllerFor(lesson, services), [lesson, services]);
  const { shown } = useStore(lessonNavigation);
  // The list keeps the lesson's layout, because the cluster is still that of the lesson.
  useStepView(controller);
  return shown === "list" ? <LessonList /> : <LessonPage lesson={lesson} controller={controller} />;
}

export default function Lessons() {
  const { name } = useStore(lessonNavigation);
  const { unavailable } = useServices().source.commands;
  const lesson = LESSONS.find((each) => each.name === name);
  // Commands are unavailable if the user opened a recording after starting the lesson. Show the
  // lesson list in that case.
  if (lesson === undefined || unavailable !== null) return <LessonList />;
  return <ActiveLesson lesson={lesson} />;
}
