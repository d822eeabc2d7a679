/** A popover that compares another simulation branch with the displayed one. */
import { differencesBetween, type ClusterView } from "@raftarium/observer";
import type { Branch } from "@raftarium/sim-cluster";
import { useState } from "react";
import { useServices, useTimeline } from "../../state/hooks.ts";
import { formatMoment } from "../../ui/clock.ts";
import { divergedAtUs, formatDifference } from "./branches-model.ts";

/** Maximum number of differences listed. */
const ROWS_MAX = 12;

export interface BranchComparisonProps {
  readonly branches: readonly Branch[];
  readonly hereId: number;
  readonly other: Branch;
  /** The display names of the two branches. */
  readonly names: readonly [here: string, other: string];
  /** The last cluster view of the other branch. */
  readonly otherView: ClusterView;
}

function DifferenceTable({ branches, hereId, other, names, otherView }: BranchComparisonProps) {
  const view = useTimeline((state) => state.view);
  const differences = differencesBetween(view, otherView);
  const divergedAt = formatMoment(useServices(), divergedAtUs(branches, hereId, other.id));
  const more = differences.length - ROWS_MAX;
  return (
    <>
      <p>
        The same until <b>{divergedAt}</b>.{" "}
        {differences.length === 0 ? "Nothing differs now." : "What differs now:"}
      </p>
      {differences.length === 0 ? null : (
        <table>
          <thead>
            <tr>
              <td />
              <th scope="col">{names[0]}</th>
              <th scope="col">{names[1]}</th>
            </tr>
          </thead>
          <tbody>
            {differences
              .slice(0, ROWS_MAX)
              .map(formatDifference)
              .map(([label, here, there]) => (
                <tr key={label}>
                  <th scope="row">{label}</th>
                  <td>{here}</td>
                  <td>{there}</td>
                </tr>
              ))}
          </tbody>
        </table>
      )}
      {more > 0 ? <p>and {more} more</p> : null}
    </>
  );
}

export function BranchComparison(props: BranchComparisonProps) {
  const [open, setOpen] = useState(false);
  const id = `branch-${props.other.id}`;
  return (
    <>
      <button type="button" popoverTarget={id} aria-label={`Compare with ${props.names[1]}`}>
        compare
      </button>
      <div
        id={id}
        className="source-more compared"
        popover="auto"
        role="dialog"
        aria-label={`${props.names[0]}, and ${props.names[1]}`}
        onToggle={(event) => setOpen(event.newState === "open")}
      >
        {open ? <DifferenceTable {...props} /> : null}
      </div>
    </>
  );
}
