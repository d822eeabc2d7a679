/** The status indicator for the invariant checks, which turns red on a violation. */
import { useState } from "react";
import { invariantName } from "@raftarium/narration";
import { directionStore } from "../state/direction.ts";
import { useStore, useTimeline } from "../state/hooks.ts";
import { lazyComponent } from "../ui/lazy-component.tsx";
import { formatPass } from "./invariant-coverage.ts";

const InvariantList = lazyComponent(() => import("./invariant-list.tsx"));

export function InvariantStatus() {
  const goal = useStore(directionStore).view?.brokenProperty;
  const broken = useTimeline(({ view }) => goal ?? view.violations[0]?.invariant ?? null);
  // Hide the indicator for other programs, such as etcd, which report too little to be checked.
  const isCheckable = useTimeline(({ view }) =>
    view.nodes.some((node) => node.known && !node.program),
  );
  const pass = useTimeline(({ view }) => formatPass(view));
  const [opened, setOpened] = useState(false);
  const label = broken === null ? pass : `Violated: ${invariantName(broken)}`;
  if (!isCheckable) return null;
  return (
    <>
      <button
        type="button"
        popoverTarget="invariants"
        className={broken === null ? "status-button" : "status-button broken"}
        onClick={() => setOpened(true)}
      >
        {label}
      </button>
      <div id="invariants" className="source-more invariant-list" popover="auto">
        {opened ? <InvariantList /> : null}
      </div>
    </>
  );
}
