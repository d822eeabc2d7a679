/**
 * A virtualized table of all nodes' logs, aligned by index. Only the visible columns are rendered.
 */
import type { ClusterView } from "@raftarium/observer";
import {
  useEffect,
  useEffectEvent,
  useMemo,
  useState,
  type CSSProperties,
  type KeyboardEvent,
  type PointerEvent,
  type RefObject,
} from "react";
import { Button } from "../../ui/button.tsx";
import { isSlide } from "../../state/framed.ts";
import { Tip } from "../../ui/tip.tsx";
import { ui, type EntryPlace } from "../../state/ui.ts";
import { useCalmView, useMedia, usePart } from "../../state/use.ts";
import { entryWords, logTableOf, type LogTable } from "./log-model.ts";
import { ACTIVE_ID, Head, Row, TIP_ID, type Sight } from "./log-row.tsx";
import { cellWidthFor, hasLegend, sizesFor, type LogSizes } from "./log-sizes.ts";
import { Unknown } from "../unknown.tsx";
import { useLogScrolling } from "./use-log-scrolling.ts";

function placeOf(target: EventTarget): EntryPlace | null {
  const cell = target instanceof Element ? target.closest<HTMLElement>("[data-index]") : null;
  if (cell === null) return null;
  const row = cell.closest<HTMLElement>("[data-node]");
  return { nodeId: Number(row?.dataset["node"]), index: Number(cell.dataset["index"]) };
}

function same(a: EntryPlace | null, b: EntryPlace | null): boolean {
  return a?.nodeId === b?.nodeId && a?.index === b?.index;
}

const TIP_GAP = 8;

const MOVES: Record<string, readonly [rows: number, columns: number]> = {
  ArrowLeft: [0, -1],
  ArrowRight: [0, 1],
  ArrowUp: [-1, 0],
  ArrowDown: [1, 0],
  PageUp: [0, -10],
  PageDown: [0, 10],
};

/** Returns the cell that a navigation key moves to, or null if the key has no effect. */
function moved(table: LogTable, place: EntryPlace, key: string): EntryPlace | null {
  const rowAt = table.rows.findIndex(({ node }) => node.nodeId === place.nodeId);
  const [rows = 0, columns = 0] = MOVES[key] ?? [];
  const node = table.rows[Math.max(0, Math.min(table.rows.length - 1, rowAt + rows))]?.node;
  const first = node?.entries[0]?.index;
  if (node === undefined || first === undefined) return null;
  if (key === "Home") return { nodeId: node.nodeId, index: Math.max(first, table.firstIndex) };
  if (key === "End") return { nodeId: node.nodeId, index: node.lastIndex };
  if (rows === 0 && columns === 0) return null;
  const index = Math.max(first, Math.min(node.lastIndex, place.index + columns));
  return { nodeId: node.nodeId, index };
}

/** Returns the initial keyboard selection: the last entry of the first non-empty log. */
function newestOf(table: LogTable): EntryPlace | null {
  const row = table.rows.find(({ node }) => node.entries.length > 0);
  return row === undefined ? null : { nodeId: row.node.nodeId, index: row.node.lastIndex };
}

interface EntryTipProps {
  readonly view: ClusterView;
  readonly place: EntryPlace;
  readonly scroller: RefObject<HTMLElement | null>;
}

/** Shows an entry's details above its cell, or below it if there is no space. */
function EntryTip({ view, place: { nodeId, index }, scroller }: EntryTipProps) {
  const placeFor = ({ height }: DOMRect) => {
    const row = scroller.current?.querySelector(`[data-node="${nodeId}"]`);
    const cell = row?.querySelector(`[data-index="${index}"]`)?.getBoundingClientRect();
    if (cell === undefined) return null;
    const above = cell.top - height - TIP_GAP;
    return { left: cell.left, top: above < TIP_GAP ? cell.bottom + TIP_GAP : above };
  };
  const lines = entryWords(view, nodeId, index);
  return lines.length === 0 ? null : <Tip id={TIP_ID} lines={lines} placeFor={placeFor} />;
}

interface CommitLineProps {
  readonly table: LogTable;
  readonly sight: Sight;
  readonly sizes: LogSizes;
  readonly cellWidth: number;
}

/** Renders the vertical line at the leader's commit index. */
function CommitLine({ table, sight, sizes, cellWidth }: CommitLineProps) {
  const { commitIndex, firstIndex, rows } = table;
  if (commitIndex === null || commitIndex < sight.from - 1 || commitIndex > sight.to) return null;
  const left = `${(commitIndex - firstIndex + 1) * cellWidth}px`;
  const height = rows.length * sizes.rowHeight;
  return (
    <div
      className="commit-line"
      aria-hidden="true"
      style={{ "--left": left, height } as CSSProperties}
    />
  );
}

function Legend({ isProbing }: { readonly isProbing: boolean }) {
  return (
    <p className="log-legend">
      <span>solid: committed</span> <span>dashed: not yet</span> <span>dot: match index</span>{" "}
      <span>arrow: next index</span>{" "}
      {isProbing ? <span>probe: finds where the logs agree</span> : null}
    </p>
  );
}

function variables(
  { headHeight, rowHeight, cellHeight }: LogSizes,
  cellWidth: number,
): CSSProperties {
  return {
    "--head-height": `${headHeight}px`,
    "--row-height": `${rowHeight}px`,
    "--cell-height": `${cellHeight}px`,
    "--cell-width": `${cellWidth}px`,
  } as CSSProperties;
}

/** The width available to the columns when printing, in pixels. print.css fits the rest. */
const SHEET_WIDTH = 800;

/** Limits the table to the latest ten entries, because a printout cannot scroll. */
function onPaper(table: LogTable): LogTable {
  return { ...table, firstIndex: Math.max(table.firstIndex, table.lastIndex - 9) };
}

function sheetOf({ firstIndex, lastIndex }: LogTable) {
  const columns = lastIndex - firstIndex + 1;
  const cellWidth = cellWidthFor(columns, SHEET_WIDTH);
  return { sight: { from: firstIndex, to: lastIndex }, columns, cellWidth };
}

/** Tracks the cell that is selected by keyboard and the cell whose tooltip is shown. */
function useLooking(table: LogTable, reveal: (index: number) => void) {
  // Start with the entry that was selected in the time diagram, if any.
  const [active, setActive] = useState(() => ui.get().chosenEntry);
  const [looked, setLooked] = useState(active);
  const look = (place: EntryPlace | null) =>
    setLooked((before) => (same(before, place) ? before : place));
  const go = (place: EntryPlace | null) => {
    setActive(place);
    look(place);
    if (place !== null) reveal(place.index);
  };
  const begin = useEffectEvent(() => {
    if (active !== null) reveal(active.index);
    ui.change({ chosenEntry: null });
  });
  useEffect(() => begin(), []);
  return {
    active,
    looked,
    handlers: {
      onKeyDown(event: KeyboardEvent) {
        if (event.key === "Escape") look(null);
        const next = active === null ? null : moved(table, active, event.key);
        if (next === null) return;
        event.preventDefault();
        go(next);
        ui.change({ chosenEntry: next });
      },
      onPointerOver: (event: PointerEvent) => look(placeOf(event.target)),
      onPointerLeave: () => look(null),
      onPointerDown: (event: PointerEvent) => {
        const place = placeOf(event.target);
        if (place === null) return;
        setActive(place);
        ui.change({ chosenEntry: place });
      },
      onFocus: () => (active === null ? go(newestOf(table)) : look(active)),
      onBlur: () => look(null),
    },
  };
}

/** Returns true if the table is shown in a bottom sheet, whose height follows the rows. */
function useIsSheet(): boolean {
  return useMedia("(max-width: 860px)") && !isSlide();
}

export function LogGrid() {
  const { view, busy } = useCalmView();
  const printing = usePart(ui, (state) => state.printing);
  const table = useMemo(() => {
    const whole = logTableOf(view);
    return printing ? onPaper(whole) : whole;
  }, [view, printing]);
  const { scroller, watch, onScroll, goNewest, reveal, ...scrolled } = useLogScrolling(table);
  const { following, nameWidth, height } = scrolled;
  const { sight, columns, cellWidth } = printing ? sheetOf(table) : scrolled;
  const { active, looked, handlers } = useLooking(table, reveal);
  const rowCount = table.rows.length;
  const isSheet = useIsSheet();
  const place = isSheet || printing ? null : height;
  const sizes = sizesFor(rowCount, place);
  if (view.nodes.length === 0) return <Unknown />;
  if (table.lastIndex === 0) {
    return (
      <p className="empty">
        The logs are empty. The first entry comes with the first leader; each put or delete adds
        one.
      </p>
    );
  }
  const { firstIndex } = table;
  const left = (sight.from - firstIndex) * cellWidth;
  const inSight = active !== null && active.index >= sight.from && active.index <= sight.to;
  return (
    <>
      <div
        ref={watch}
        className="log-scroll scrolls"
        role="grid"
        tabIndex={0}
        aria-label="Logs of all nodes"
        aria-rowcount={table.rows.length + 1}
        aria-colcount={firstIndex + columns}
        aria-activedescendant={inSight ? ACTIVE_ID : undefined}
        onScroll={onScroll}
        {...handlers}
      >
        <div
          className="log-inner"
          role="presentation"
          style={{ ...variables(sizes, cellWidth), width: nameWidth + columns * cellWidth }}
        >
          <Head
            left={left}
            sight={sight}
            commitIndex={table.commitIndex ?? 0}
            cellWidth={cellWidth}
          />
          {table.rows.map((row, at) => (
            <Row
              key={row.node.nodeId}
              row={row}
              rowIndex={at + 2}
              firstIndex={firstIndex}
              sight={sight}
              activeIndex={active?.nodeId === row.node.nodeId ? active.index : 0}
              flashing={!busy}
              cellWidth={cellWidth}
            />
          ))}
          <CommitLine table={table} sight={sight} sizes={sizes} cellWidth={cellWidth} />
        </div>
      </div>
      {hasLegend(rowCount, place, sizes) ? (
        <Legend isProbing={table.rows.some(({ sending }) => sending === "probe")} />
      ) : null}
      {following ? null : (
        <Button className="newest" onClick={goNewest}>
          Newest
        </Button>
      )}
      {looked === null ? null : <EntryTip view={view} place={looked} scroller={scroller} />}
    </>
  );
}
