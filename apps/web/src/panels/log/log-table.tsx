/**
 * A virtualized table of all nodes' logs, aligned by index. Only the visible columns are rendered.
 */
import { sentences } from "@raftarium/narration";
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
import { announce } from "../../state/announcements.ts";
import { isSlide } from "../../state/framed.ts";
import { Tooltip } from "../../ui/tooltip.tsx";
import { uiStore, type EntryRef } from "../../state/ui.ts";
import { useThrottledView, useIsNarrow, useSelector } from "../../state/hooks.ts";
import { describeEntry, logTableOf, SNAPSHOT_COLUMNS, type LogTable } from "./log-model.ts";
import { ACTIVE_CELL_ID, HeaderRow, LogTableRow, type VisibleRange } from "./log-row.tsx";
import { NARROW_WIDTH, cellWidthFor, createColumnScale, logSizesFor } from "./log-sizes.ts";
import type { ColumnScale, LogSizes } from "./log-sizes.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { useEarlierEntries } from "./use-earlier-entries.ts";
import { NAME_COLUMN_WIDTH, scrollByWheel, useLogScrolling } from "./use-log-scrolling.ts";

function entryRefOf(target: EventTarget): EntryRef | null {
  const cell = target instanceof Element ? target.closest<HTMLElement>("[data-index]") : null;
  if (cell === null) return null;
  const row = cell.closest<HTMLElement>("[data-node]");
  return { nodeId: Number(row?.dataset["node"]), index: Number(cell.dataset["index"]) };
}

function isSameEntry(a: EntryRef | null, b: EntryRef | null): boolean {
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

/** Returns the log table cell that a navigation key selects, or null if the key has no effect. */
function moveSelection(table: LogTable, cell: EntryRef, key: string): EntryRef | null {
  const rowAt = table.rows.findIndex(({ node }) => node.nodeId === cell.nodeId);
  const [rows = 0, columns = 0] = MOVES[key] ?? [];
  const node = table.rows[Math.max(0, Math.min(table.rows.length - 1, rowAt + rows))]?.node;
  if (node === undefined || node.lastIndex < node.firstIndex) return null;
  const first = Math.max(node.firstIndex, table.firstIndex);
  if (key === "Home") return { nodeId: node.nodeId, index: first };
  if (key === "End") return { nodeId: node.nodeId, index: node.lastIndex };
  if (rows === 0 && columns === 0) return null;
  const index = Math.max(first, Math.min(node.lastIndex, cell.index + columns));
  return { nodeId: node.nodeId, index };
}

/** Returns the initial keyboard selection: the last entry of the first non-empty log. */
function newestOf(table: LogTable): EntryRef | null {
  const row = table.rows.find(({ node }) => node.entries.length > 0);
  return row === undefined ? null : { nodeId: row.node.nodeId, index: row.node.lastIndex };
}

interface EntryTipProps {
  readonly view: ClusterView;
  readonly entry: EntryRef;
  readonly scroller: RefObject<HTMLElement | null>;
  readonly onClose: () => void;
}

/**
 * Shows a log entry's tooltip above its cell in the log table, or below the cell if there is no
 * space.
 */
function EntryTip({ view, entry: { nodeId, index }, scroller, onClose }: EntryTipProps) {
  const positionFor = ({ height }: DOMRect) => {
    const row = scroller.current?.querySelector(`[data-node="${nodeId}"]`);
    const cell = row?.querySelector(`[data-index="${index}"]`)?.getBoundingClientRect();
    if (cell === undefined) return null;
    const above = cell.top - height - TIP_GAP;
    return { left: cell.left, top: above < TIP_GAP ? cell.bottom + TIP_GAP : above };
  };
  const lines = describeEntry(view, nodeId, index);
  return lines.length === 0 ? null : (
    <Tooltip className="entry" lines={lines} positionFor={positionFor} onClose={onClose} />
  );
}

interface CommitLineProps {
  readonly table: LogTable;
  readonly visibleRange: VisibleRange;
  readonly sizes: LogSizes;
  readonly scale: ColumnScale;
}

/** Renders the vertical line at the leader's commit index. */
function CommitLine({ table, visibleRange, sizes, scale }: CommitLineProps) {
  const { commitIndex, rows } = table;
  if (commitIndex === null || commitIndex < visibleRange.from - 1 || commitIndex > visibleRange.to)
    return null;
  const left = `${scale.leftOf(commitIndex + 1)}px`;
  const height = rows.length * sizes.rowHeight;
  return (
    <div
      className="commit-line"
      aria-hidden="true"
      style={{ "--left": left, height } as CSSProperties}
    />
  );
}

function variables(
  { headHeight, rowHeight, cellHeight }: LogSizes,
  cellWidth: number,
  nameWidth: number,
): CSSProperties {
  return {
    "--name-width": `${nameWidth}px`,
    "--head-height": `${headHeight}px`,
    "--row-height": `${rowHeight}px`,
    "--cell-height": `${cellHeight}px`,
    "--cell-width": `${cellWidth}px`,
    "--narrow-width": `${NARROW_WIDTH}px`,
  } as CSSProperties;
}

/**
 * The width available to the log table's columns when printing, in pixels. print.css lays out the
 * rest of the page.
 */
const PRINT_WIDTH = 800;

/** Limits the table to the latest ten entries, because a printout cannot scroll. */
function printableTable(table: LogTable): LogTable {
  const firstIndex = Math.max(table.firstIndex, table.lastIndex - 9);
  const narrowIndexes = table.narrowIndexes.filter((index) => index >= firstIndex);
  return { ...table, firstIndex, narrowIndexes };
}

function printLayout(table: LogTable) {
  const { firstIndex, lastIndex } = table;
  const columns = lastIndex - firstIndex + 1;
  return {
    visibleRange: { from: firstIndex, to: lastIndex },
    columns,
    scale: createColumnScale(table, cellWidthFor(columns, PRINT_WIDTH)),
    nameWidth: NAME_COLUMN_WIDTH,
  };
}

/** Tracks which cell of the log table is selected by keyboard, and which one shows its tooltip. */
function useCellSelection(view: ClusterView, table: LogTable, reveal: (index: number) => void) {
  // Start with the entry that was selected in the time diagram, if any.
  const [active, setActive] = useState(() => uiStore.get().selectedEntry);
  const [hovered, setHovered] = useState(active);
  const hover = (cell: EntryRef | null) =>
    setHovered((before) => (isSameEntry(before, cell) ? before : cell));
  const select = (cell: EntryRef | null) => {
    setActive(cell);
    hover(cell);
    if (cell !== null) reveal(cell.index);
  };
  const begin = useEffectEvent(() => {
    if (active !== null) reveal(active.index);
    uiStore.change({ selectedEntry: null });
  });
  useEffect(() => begin(), []);
  return {
    active,
    hovered,
    handlers: {
      onKeyDown(event: KeyboardEvent) {
        if (event.key === "Enter" && active !== null) {
          hover(active);
          announce(sentences(...describeEntry(view, active.nodeId, active.index)).join(" "));
        }
        const next = active === null ? null : moveSelection(table, active, event.key);
        if (next === null) return;
        event.preventDefault();
        select(next);
        if (event.key === "Home") reveal(Math.max(table.firstIndex, next.index - SNAPSHOT_COLUMNS));
        uiStore.change({ selectedEntry: next });
      },
      onPointerOver: ({ target }: PointerEvent) => {
        if (!(target instanceof Element && target.closest(".tip"))) hover(entryRefOf(target));
      },
      onPointerLeave: () => hover(null),
      onPointerDown: (event: PointerEvent) => {
        const cell = entryRefOf(event.target);
        if (cell === null) return;
        setActive(cell);
        uiStore.change({ selectedEntry: cell });
      },
      onFocus: () => (active === null ? select(newestOf(table)) : hover(active)),
      onBlur: () => hover(null),
    },
  };
}

/** Returns true if the table is shown in a bottom sheet, whose height follows the rows. */
function useIsSheet(): boolean {
  return useIsNarrow() && !isSlide();
}

export function LogGrid() {
  const { view, busy } = useThrottledView();
  const printing = useSelector(uiStore, (state) => state.printing);
  const table = useMemo(() => {
    const whole = logTableOf(view);
    return printing ? printableTable(whole) : whole;
  }, [view, printing]);
  const { scroller, attachScroller, onScroll, goNewest, reveal, ...scrolled } =
    useLogScrolling(table);
  const { following, height } = scrolled;
  const { visibleRange, columns, scale, nameWidth } = printing ? printLayout(table) : scrolled;
  const shown = useEarlierEntries(view, visibleRange);
  const { active, hovered, handlers } = useCellSelection(shown, table, reveal);
  const rowCount = table.rows.length;
  const isSheet = useIsSheet();
  const availableHeight = isSheet || printing ? null : height;
  const sizes = logSizesFor(rowCount, availableHeight);
  if (view.nodes.length === 0) return <NoClusterData />;
  if (table.lastIndex === 0) {
    return (
      <p className="empty">
        The logs are empty. The first entry comes with the first leader; each write adds one.
      </p>
    );
  }
  const { firstIndex } = table;
  const isActiveVisible =
    active !== null && active.index >= visibleRange.from && active.index <= visibleRange.to;
  return (
    <>
      <div
        ref={attachScroller}
        className="log-scroll scrolls"
        role="grid"
        tabIndex={0}
        aria-label="Logs of all nodes"
        aria-description="Enter reads the details of an entry."
        aria-rowcount={table.rows.length + 1}
        aria-colcount={firstIndex + columns}
        aria-activedescendant={isActiveVisible ? ACTIVE_CELL_ID : undefined}
        onScroll={onScroll}
        onWheel={scrollByWheel}
        {...handlers}
      >
        <div
          className="log-inner"
          role="presentation"
          style={{
            ...variables(sizes, scale.cellWidth, nameWidth),
            width: nameWidth + scale.leftOf(firstIndex + columns),
          }}
        >
          <HeaderRow table={table} visibleRange={visibleRange} scale={scale} />
          <CommitLine table={table} visibleRange={visibleRange} sizes={sizes} scale={scale} />
          {table.rows.map((row, at) => (
            <LogTableRow
              key={row.node.nodeId}
              row={{ ...row, node: shown.nodes[at] ?? row.node }}
              rowIndex={at + 2}
              firstIndex={firstIndex}
              visibleRange={visibleRange}
              leftIndex={printing ? firstIndex : scrolled.leftIndex}
              activeIndex={active?.nodeId === row.node.nodeId ? active.index : 0}
              flashing={!busy}
              scale={scale}
            />
          ))}
        </div>
        {/* As a child in React's tree, the tooltip stays open while the pointer is on it. */}
        {hovered === null ? null : (
          <EntryTip view={shown} entry={hovered} scroller={scroller} onClose={handlers.onBlur} />
        )}
      </div>
      {following ? null : (
        <Button className="newest" onClick={goNewest}>
          Newest
        </Button>
      )}
    </>
  );
}
