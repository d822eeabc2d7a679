/** Renders the stage as a lesson step or a challenge declares it. */
import "./directed.css";
import type { StageMark, StageView } from "@raftarium/lessons";
import type { ClusterView } from "@raftarium/observer";
import { voterGroupsOf, type Layout } from "@raftarium/scene";
import { useMemo, type CSSProperties, type ReactNode } from "react";
import { MessageGlyphList } from "../stage/glyphs.tsx";
import { SHAPES } from "../stage/symbols.tsx";
import { StageNotices } from "../stage/notes.tsx";
import { Stage } from "../stage/stage.tsx";
import { directionStore, useDirection, withoutSymbols } from "../state/direction.ts";
import { useSelector, useTimeline } from "../state/hooks.ts";
import { LargeLog } from "./large-log.tsx";
import { LogStage } from "./log-stage.tsx";
import { MarkLabel } from "./mark-label.tsx";
import { markLiterals } from "../ui/literals.tsx";

/** Puts each node's mark on the outside of the ring. */
function RingNotes({
  layout,
  marks,
}: {
  readonly layout: Layout;
  readonly marks: readonly StageMark[];
}) {
  return [...layout.positions.values()].map(({ nodeId, x, y, labelSide }) => {
    const mark = marks.findLast((each) => each.kind === "node" && each.nodeId === nodeId);
    const style = { left: x, top: y, "--radius": `${layout.timerRadius}px` } as CSSProperties;
    return (
      mark && (
        <p
          key={nodeId}
          className="ring-note"
          style={style}
          data-label={labelSide}
          data-left={x < layout.center.x - 1 ? "" : undefined}
        >
          <span className="visually-hidden">Node {nodeId}: </span>
          <MarkLabel mark={mark} />
        </p>
      )
    );
  });
}

/** Explains the symbols that the lesson has introduced, and those of the pending messages. */
function SymbolKey({ legend, view }: Pick<StageView, "legend"> & { readonly view: ClusterView }) {
  const pending = [...view.messages.values()]
    .filter(({ held }) => held)
    .map(({ message }) => message);
  const symbols = [...legend, ...pending.map(({ kind }) => kind)];
  const shapes = SHAPES.filter(([glyph]) =>
    typeof glyph === "string"
      ? symbols.some((symbol) => symbol === glyph)
      : glyph.reply === true
        ? pending.some(({ reply }) => reply)
        : symbols.includes(glyph.kind),
  );
  return (
    <div className="legend">
      <MessageGlyphList of={shapes} />
    </div>
  );
}

function DirectedStage({ marksOf, shows, hidden, legend, brokenProperty, ...log }: StageView) {
  const view = useTimeline((state) => state.view);
  const marks = marksOf(view);
  const marked = marks.filter((mark) => mark.kind === "group");
  const groups = shows === "logs" ? [] : marked.length > 0 ? marked : voterGroupsOf(view);
  const hasLogs = shows === "both";
  const overlay = (layout: Layout) =>
    hasLogs ? null : <RingNotes layout={layout} marks={marks} />;
  return (
    <div
      className="scene"
      data-shows={shows}
      data-hidden={hidden.join(" ")}
      data-broken={brokenProperty}
    >
      <StageNotices groups={groups} />
      {shows === "logs" ? (
        <LogStage {...log} view={view} marks={marks} />
      ) : (
        <div className="ring-area">
          <Stage directed={{ hidden, groups, hasLogs, overlay }} />
        </div>
      )}
      <div className="outcomes">
        {marks
          .filter(({ kind }) => kind === "request")
          .map((mark, at) => (
            <MarkLabel key={at} mark={mark} />
          ))}
      </div>
      {hasLogs ? (
        <LargeLog {...log} nodes={withoutSymbols(view, hidden).nodes} marks={marks} />
      ) : null}
      {marks
        .filter(({ kind }) => kind === "decision")
        .map(({ text }) => (
          <p key={text} className="key-decision">
            {markLiterals(text)}
          </p>
        ))}
      <SymbolKey legend={shows === "logs" ? [] : legend} view={view} />
    </div>
  );
}

/**
 * Makes the page follow a view while the calling component is mounted. Memoize the arguments.
 * @param ownStage replaces the cluster on the stage, even among all controls.
 */
export function useStageView(view: StageView, ownStage: ReactNode = null): void {
  const hasAllControls = useSelector(directionStore, (state) => state.hasAllControls);
  const direction = useMemo(
    () => ({ view, stage: ownStage ?? (hasAllControls ? null : <DirectedStage {...view} />) }),
    [view, ownStage, hasAllControls],
  );
  useDirection(direction);
}

/** The view of a lesson or a challenge whose cluster is still being set up. */
export const LOADING_VIEW: StageView = {
  shows: "ring",
  controls: [],
  hidden: [],
  legend: [],
  headlineOf: () => "",
  marksOf: () => [],
};
