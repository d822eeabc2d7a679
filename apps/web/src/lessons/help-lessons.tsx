/** The list of lessons in the help dialog. */
import { LESSONS } from "@raftarium/lessons";
import { LessonLink } from "./lesson-link.tsx";

export default function HelpLessons() {
  return (
    <ol className="help-lessons">
      {LESSONS.map(({ name, title, minutes }) => (
        <li key={name}>
          <LessonLink name={name}>{title}</LessonLink> <span className="muted">{minutes} min</span>
        </li>
      ))}
    </ol>
  );
}
