/** A timestamped list item, shared by the event feed and the request list. */
import type { ReactNode } from "react";
import { seekTo } from "../state/seek.ts";
import { useServices } from "../state/hooks.ts";
import { formatClock } from "../ui/format.ts";

interface MomentLineProps {
  readonly atUs: number;
  readonly className: string;
  /** Pass -1 if the parent list moves the focus between its items with the arrow keys. */
  readonly tabIndex?: -1;
  readonly children: ReactNode;
}

/** Renders an event that seeks the timeline to its timestamp when clicked. */
export function SeekableEventLine({ atUs, className, tabIndex, children }: MomentLineProps) {
  const { timeline } = useServices();
  return (
    <li className={`line ${className}`}>
      <time>
        {/* panels.css stretches this button over the whole line. */}
        <button
          type="button"
          tabIndex={tabIndex}
          title="Show this moment"
          onClick={() => seekTo(timeline, atUs)}
        >
          {formatClock(atUs - timeline.recording().startUs())}
        </button>
      </time>
      <p>{children}</p>
    </li>
  );
}
