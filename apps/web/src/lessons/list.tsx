/** The ordered list of all lessons, with a link to each. */
import { LESSONS } from "@raftarium/lessons";
import { useEffect, useRef } from "react";
import { TextButton } from "../ui/button.tsx";
import { Panel } from "../ui/panel.tsx";
import { useStore } from "../state/hooks.ts";
import { isLessonFinished } from "./completion.ts";
import { LessonLink } from "./lesson-link.tsx";
import { lessonNavigation, toggleLessons } from "../state/lesson-navigation.ts";
import { autoFocus } from "../ui/attention.ts";
import { useDismiss } from "../ui/escape.ts";

export function LessonList() {
  const { name } = useStore(lessonNavigation);
  const panel = useRef<HTMLElement>(null);
  // Move keyboard focus to the panel when it opens.
  useEffect(() => autoFocus(panel.current), []);
  const close = useDismiss(toggleLessons, '[data-control="Lessons"]');
  return (
    <Panel
      ref={panel}
      tabIndex={-1}
      name="lessons"
      title="Lessons"
      headerExtra={<TextButton onClick={close}>close</TextButton>}
    >
      <ol aria-label="Lessons">
        {LESSONS.map((lesson) => (
          <li key={lesson.name}>
            <LessonLink name={lesson.name} isCurrent={lesson.name === name}>
              {lesson.title}
            </LessonLink>
            <span className="minutes">
              {isLessonFinished(lesson.name) ? <b>✓ Finished</b> : `${lesson.minutes} min`}
            </span>
            <p>{lesson.idea}</p>
          </li>
        ))}
      </ol>
    </Panel>
  );
}
