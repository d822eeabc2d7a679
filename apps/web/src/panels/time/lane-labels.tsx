/**
 * The lane labels of the time diagram. Clicking a node's label filters the diagram to its messages.
 */
import { nodeById } from "@raftarium/observer";
import { nodeName } from "../../state/node-names.ts";
import { useTimeline } from "../../state/hooks.ts";
import type { Filter } from "./controls.tsx";

interface LaneLabelsProps {
  readonly nodeIds: readonly number[];
  readonly filter: Filter;
  readonly onFilter: (filter: Filter) => void;
}

function LaneLabel({ nodeId, filter, onFilter }: LaneLabelsProps & { readonly nodeId: number }) {
  const isPresent = useTimeline(({ view }) => nodeById(view, nodeId) !== undefined);
  const pressed = filter.nodeId === nodeId;
  return (
    <button
      type="button"
      className={isPresent ? undefined : "faint"}
      aria-pressed={pressed}
      aria-label={`Only messages of Node ${nodeName(nodeId)}`}
      title={pressed ? "Show all messages" : "Show only its messages"}
      onClick={() => onFilter({ ...filter, nodeId: pressed ? null : nodeId })}
    >
      Node {nodeName(nodeId)}
    </button>
  );
}

export function LaneLabels(props: LaneLabelsProps) {
  return (
    <div className="time-names" role="group" aria-label="Whose messages are shown">
      {props.nodeIds.map((nodeId) =>
        nodeId === 0 ? (
          <span key={0}>Clients</span>
        ) : (
          <LaneLabel key={nodeId} {...props} nodeId={nodeId} />
        ),
      )}
    </div>
  );
}
