import type { ReactNode } from "react";
import { showMoment } from "../state/show-moment.ts";
import { useServices } from "../state/use.ts";
import { clockWords } from "../ui/format.ts";

interface MomentLineProps {
  readonly atUs: number;
  readonly className: string;
  /** -1: the list's arrow keys lead from one to the next. */
  readonly tabIndex?: -1;
  readonly children: ReactNode;
}

/** A line of what happened: it leads to its moment. */
export function MomentLine({ atUs, className, tabIndex, children }: MomentLineProps) {
  const { timeline } = useServices();
  return (
    <li className={`line ${className}`}>
      <time>
        {/* As large as its line: panels.css. */}
        <button
          type="button"
          tabIndex={tabIndex}
          title="Show this moment"
          onClick={() => showMoment(timeline, atUs)}
        >
          {clockWords(atUs - timeline.recording().startUs())}
        </button>
      </time>
      <p>{children}</p>
    </li>
  );
}
