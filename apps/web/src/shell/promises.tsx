/** The status indicator for the invariant checks, which turns red on a violation. */
import { useState } from "react";
import { useTimeline } from "../state/use.ts";
import { lazily } from "../ui/lazily.tsx";

const PromisesList = lazily(() => import("./promises-list.tsx"));

export function Promises() {
  const broken = useTimeline(({ view }) => view.violations[0]?.invariant ?? null);
  // Hide the indicator for other programs, such as etcd, which report too little to be checked.
  const isSeen = useTimeline(({ view }) => view.nodes.some((node) => node.known && !node.program));
  const [opened, setOpened] = useState(false);
  const words = broken === null ? "promises hold" : `broken: ${broken}`;
  if (!isSeen) return null;
  return (
    <>
      {" · "}
      <button
        type="button"
        popoverTarget="promises"
        className={broken === null ? "promises" : "promises broken"}
        aria-label={words}
        onClick={() => setOpened(true)}
      >
        <span className="wide">{words}</span>
        <span className="narrow">{broken === null ? "✓" : "broken"}</span>
      </button>
      <div id="promises" className="source-more promises-list" popover="auto">
        {opened ? <PromisesList /> : null}
      </div>
    </>
  );
}
