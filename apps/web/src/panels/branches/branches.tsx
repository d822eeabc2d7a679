/**
 * Shows the branches of a simulation below the timeline bar. Each branch is a
 * line that starts at its fork point, labeled with the action that created it and with its last
 * state.
 */
import { formatAction } from "@raftarium/faults";
import { clusterSummaryOf } from "@raftarium/narration";
import type { Branch } from "@raftarium/sim-cluster";
import type { CSSProperties } from "react";
import { RichText } from "../../ui/rich-text.tsx";
import type { Simulation, SimulationState } from "../../state/simulation.ts";
import { useServices, useStore } from "../../state/hooks.ts";
import { BranchComparison } from "./branch-comparison.tsx";

interface TimeScale {
  /** Maps a time to a horizontal pixel position. */
  readonly x: (us: number) => number;
  readonly width: number;
  readonly nowUs: number;
}

function nameOf({ parentId, begunBy }: Branch): string {
  if (begunBy !== null) return formatAction(begunBy);
  return parentId === null ? "no action" : "no action from here";
}

/**
 * Positions a branch's label to the right of its fork point, or to the left if there is too little
 * space.
 */
function labelPosition(at: number, width: number): CSSProperties {
  return at < width * 0.6
    ? { left: at + 8, maxWidth: width - at - 8 }
    : { right: width - at + 8, maxWidth: at - 8 };
}

interface BranchLineProps extends TimeScale {
  readonly branch: Branch;
  readonly state: SimulationState;
  readonly onSwitch: (branchId: number) => void;
}

function BranchLine({ branch, state, onSwitch, x, width, nowUs }: BranchLineProps) {
  const isHere = branch.id === state.currentBranchId;
  const from = x(branch.partedUs);
  const to = Math.max(from + 4, x(isHere ? nowUs : branch.endUs));
  const left = state.lastViews.get(branch.id);
  const here = state.branches.find(({ id }) => id === state.currentBranchId);
  return (
    <li aria-current={isHere ? "true" : undefined}>
      <i className="branch-span" style={{ left: from, width: to - from }} />
      <span className="branch-name" style={labelPosition(from, width)}>
        <button
          type="button"
          aria-disabled={isHere}
          title={isHere ? "This branch is displayed" : "Switch to this branch and continue it"}
          onClick={() => (isHere ? undefined : onSwitch(branch.id))}
        >
          <b>{nameOf(branch)}</b>
          {isHere || left === undefined ? null : (
            <span>
              {" "}
              <RichText spans={clusterSummaryOf(left)} />
            </span>
          )}
        </button>
        {isHere || left === undefined || here === undefined ? null : (
          <BranchComparison
            branches={state.branches}
            hereId={here.id}
            other={branch}
            names={[nameOf(here), nameOf(branch)]}
            otherView={left}
          />
        )}
      </span>
    </li>
  );
}

function BranchList({ simulation, ...scale }: TimeScale & { readonly simulation: Simulation }) {
  const state = useStore(simulation.state);
  if (state.branches.length < 2) return null;
  return (
    <ol className="branches" aria-label="Branches" style={{ width: scale.width }}>
      {state.branches.map((branch) => (
        <BranchLine
          key={branch.id}
          branch={branch}
          state={state}
          onSwitch={(branchId) => simulation.switchBranch(branchId)}
          {...scale}
        />
      ))}
    </ol>
  );
}

export default function Branches(scale: TimeScale) {
  const { simulation } = useServices();
  return simulation === null ? null : <BranchList simulation={simulation} {...scale} />;
}
