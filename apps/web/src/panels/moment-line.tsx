/** A timestamped list item, shared by the event feed and the request list. */
import type { ReactNode } from "react";
import { seekTo } from "../state/seek.ts";
import { useServices } from "../state/hooks.ts";
import { formatMoment } from "../ui/clock.ts";

interface MomentLineProps {
  readonly atUs: number;
  readonly className: string;
  /** Pass -1 if the parent list moves the focus between its items with the arrow keys. */
  readonly tabIndex?: -1;
  readonly children: ReactNode;
}

/** Renders a timestamp that seeks the timeline to it when clicked. */
export function MomentButton({
  atUs,
  tabIndex,
}: {
  readonly atUs: number;
  readonly tabIndex?: -1 | undefined;
}) {
  const services = useServices();
  return (
    <time>
      <button
        type="button"
        tabIndex={tabIndex}
        title="Show this moment"
        onClick={() => seekTo(services.timeline, atUs)}
      >
        {formatMoment(services, atUs)}
      </button>
    </time>
  );
}

export function SeekableEventLine({ atUs, className, tabIndex, children }: MomentLineProps) {
  return (
    <li className={`line ${className}`}>
      {/* panels.css stretches this button over the whole line. */}
      <MomentButton atUs={atUs} tabIndex={tabIndex} />
      <p>{children}</p>
    </li>
  );
}
