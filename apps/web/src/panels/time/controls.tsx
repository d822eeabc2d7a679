/** The time diagram's controls: message filters, search, zoom and lane labels. */
import { MESSAGE_FAMILIES, type MessageFamily } from "@raftarium/scene/time";
import type { RefObject } from "react";
import { TextButton } from "../../ui/button.tsx";
import type { TimeView } from "./time-view.ts";
import { nodeById } from "@raftarium/observer";
import { nodeName } from "../../state/node-names.ts";
import { useTimeline } from "../../state/hooks.ts";
import { isSubmitKey } from "../../ui/enter-key.ts";

export interface TimeDiagramFilter {
  readonly families: ReadonlySet<MessageFamily>;
  readonly nodeId: number | null;
  /** The text in the search field. */
  readonly query: string;
}

interface ControlsProps {
  readonly filter: TimeDiagramFilter;
  readonly onFilter: (filter: TimeDiagramFilter) => void;
  readonly view: RefObject<TimeView | null>;
  /** Seeks to the next message that matches the search. */
  readonly onNext: () => void;
  /** The search progress in percent, or null if no search is running. */
  readonly searchPercent: number | null;
}

const ZOOM = 2;

function toggled(
  families: ReadonlySet<MessageFamily>,
  family: MessageFamily,
): ReadonlySet<MessageFamily> {
  const next = new Set(families);
  if (!next.delete(family)) next.add(family);
  return next;
}

export function TimeDiagramControls(props: ControlsProps) {
  const { filter, onFilter, view, onNext, searchPercent } = props;
  return (
    <div className="time-controls">
      <div role="group" aria-label="Messages drawn as arrows">
        {MESSAGE_FAMILIES.map((family) => (
          <TextButton
            key={family}
            aria-pressed={filter.families.has(family)}
            onClick={() => onFilter({ ...filter, families: toggled(filter.families, family) })}
          >
            {family}
          </TextButton>
        ))}
      </div>
      <span className="time-finder">
        <input
          type="search"
          aria-label="Find messages"
          placeholder="Find: vote, term 3, cut…"
          title="Enter: the next one"
          value={filter.query}
          onKeyDown={(event) => {
            if (isSubmitKey(event)) onNext();
          }}
          onChange={(event) => onFilter({ ...filter, query: event.currentTarget.value })}
        />
        {searchPercent === null ? null : (
          <progress aria-label="Looked through" max={100} value={searchPercent} />
        )}
      </span>
      <div role="group" aria-label="Zoom">
        <TextButton
          aria-label="More time"
          title="More time (minus)"
          onClick={() => view.current?.viewport.zoomBy(1 / ZOOM)}
        >
          −
        </TextButton>
        <TextButton
          aria-label="Nearer"
          title="Nearer (plus, or the wheel)"
          onClick={() => view.current?.viewport.zoomBy(ZOOM)}
        >
          +
        </TextButton>
      </div>
    </div>
  );
}

interface LaneLabelsProps {
  readonly nodeIds: readonly number[];
  readonly filter: TimeDiagramFilter;
  readonly onFilter: (filter: TimeDiagramFilter) => void;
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

/** Renders the lane labels. Clicking a node's label filters the diagram to its messages. */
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
