/** The lessons panel in the right column, which shows the list or the active lesson. */
import { LESSONS, type Lesson } from "@raftarium/lessons";
import { useMemo } from "react";
import "../styles/lessons.css";
import { useServices, useStore, type Services } from "../state/use.ts";
import { Conductor } from "./conductor.ts";
import { LessonList } from "./list.tsx";
import { LessonPage } from "./page.tsx";
import { lessonsPlace } from "../state/lessons-place.ts";

/**
 * The controller outlives the panel, so reopening a lesson resumes it. Switching to another cluster
 * restarts it.
 */
let current: { readonly source: Services["source"]; readonly conductor: Conductor } | null = null;

function conductorFor(lesson: Lesson, services: Services): Conductor {
  const { source } = services;
  if (current?.source === source) return current.conductor;
  current?.conductor.end();
  current = { source, conductor: new Conductor(lesson, services) };
  return current.conductor;
}

function Taken({ lesson }: { readonly lesson: Lesson }) {
  const services = useServices();
  const conductor = useMemo(() => conductorFor(lesson, services), [lesson, services]);
  return <LessonPage lesson={lesson} conductor={conductor} />;
}

export default function Lessons() {
  const { shown, name } = useStore(lessonsPlace);
  const { unavailable } = useServices().source.commands;
  const lesson = LESSONS.find((each) => each.name === name);
  // Commands are unavailable if the user has since opened a recording.
  if (shown === "list" || lesson === undefined || unavailable !== null) return <LessonList />;
  return <Taken lesson={lesson} />;
}
