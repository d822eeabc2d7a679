/**
 * A link that opens a lesson without a page load. Modified clicks keep the browser's default
 * behaviour.
 */
import type { MouseEvent, ReactNode } from "react";
import { createSimulation } from "../sources/simulation.ts";
import { useServices } from "../state/use.ts";
import { ui } from "../state/ui.ts";
import { lessonAddress, takeLesson } from "../state/lessons-place.ts";
import { runOf } from "./run.ts";

interface LessonLinkProps {
  readonly name: string;
  readonly className?: string;
  readonly isCurrent?: boolean;
  readonly children: ReactNode;
}

export function LessonLink({ name, className, isCurrent = false, children }: LessonLinkProps) {
  const { open } = useServices();
  const onClick = (event: MouseEvent) => {
    const isElsewhere = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
    if (isElsewhere || window.parent !== window) return;
    event.preventDefault();
    ui.change({ helpOpen: false });
    takeLesson(name);
    const simulation = createSimulation(runOf(name));
    open(simulation, simulation);
  };
  return (
    <a
      href={lessonAddress(name)}
      className={className}
      aria-current={isCurrent ? "true" : undefined}
      onClick={onClick}
    >
      {children}
    </a>
  );
}
