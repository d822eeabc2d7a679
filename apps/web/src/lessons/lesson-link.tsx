/**
 * A link that opens a lesson without a page load. Modified clicks keep the browser's default
 * behavior.
 */
import type { MouseEvent, ReactNode } from "react";
import { createSimulation } from "../sources/simulation.ts";
import { useServices } from "../state/hooks.ts";
import { uiStore } from "../state/ui.ts";
import { lessonNavigation, lessonUrl, openLesson } from "../state/lesson-navigation.ts";
import { loadLessonRun } from "./run.ts";

interface LessonLinkProps {
  readonly name: string;
  readonly className?: string;
  readonly isCurrent?: boolean;
  /** True if the link discards the saved progress, and starts at the first step. */
  readonly restarts?: boolean;
  readonly children: ReactNode;
}

export function LessonLink({
  name,
  className,
  isCurrent = false,
  restarts = false,
  children,
}: LessonLinkProps) {
  const { open, source } = useServices();
  const onClick = (event: MouseEvent) => {
    const isModifiedClick = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
    if (isModifiedClick || window.parent !== window) return;
    event.preventDefault();
    uiStore.change({ helpOpen: false });
    if (isCurrent && source.commands.unavailable === null)
      return lessonNavigation.change({ shown: "lesson" });
    openLesson(name);
    const simulation = createSimulation(loadLessonRun(name, { restarts }));
    open(simulation, simulation);
  };
  return (
    <a
      href={lessonUrl(name)}
      className={className}
      aria-current={isCurrent ? "true" : undefined}
      onClick={onClick}
    >
      {children}
    </a>
  );
}
