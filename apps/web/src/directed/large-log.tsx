/** Shows the logs as the paper's figures do: large cells filled by term, with marks beside them. */
import "./large-log.css";
import type { StageMark, StageView } from "@raftarium/lessons";
import {
  commandLabelOf,
  entryAt,
  hasProcess,
  type ClusterNode,
  type EntryView,
} from "@raftarium/observer";
import { countColumns } from "@raftarium/scene";
import { useRef, type CSSProperties, type ReactNode } from "react";
import { isBookkeeping } from "../panels/log/entry-outcomes.ts";
import { cellLabel, cellText, hasSnapshot, nodeStatus } from "../panels/log/log-model.ts";
import { useSize } from "../stage/measure.ts";
import { formatIndexRange, formatShortIndex } from "../ui/format.ts";
import { hueOf } from "../ui/rich-text.tsx";
import { logColumnsOf, type LogColumn } from "./log-columns.ts";
import { MarkLabel } from "./mark-label.tsx";
import { markLiterals } from "../ui/literals.tsx";

export interface LargeLogProps extends Pick<StageView, "cells" | "fromIndex"> {
  readonly nodes: readonly ClusterNode[];
  readonly marks: readonly StageMark[];
  /** Renders the controls that cover a row's node. */
  readonly renderControls?: (nodeId: number) => ReactNode;
  /** These render the inputs of a question: beside a row, and over a cell. */
  readonly renderRemark?: (nodeId: number) => ReactNode;
  readonly renderCell?: (nodeId: number, index: number) => ReactNode;
  /** Replaces the text of a command, which otherwise wraps. */
  readonly renderCommand?: (entry: EntryView) => ReactNode;
  /** Shows exactly this many indexes, even if they do not fit. */
  readonly columnCount?: number;
  /** A sentence that continues the key below the logs. */
  readonly keyNote?: string;
}

/** The smallest useful width of a cell, and the share of the width that the cells may take. */
const CELL_WIDTH_MIN = 19;
const CELLS_SHARE = 0.7;
/** If the logs do not fit, this many columns are enough to compare their ends. */
const ABRIDGED_COLUMNS_MAX = 9;
/** This many digits of a long index fit above a cell on a phone. */
const HEADING_DIGITS = 3;
const COMMAND_LENGTH_MAX = 20;
/** A longer command wraps, and needs a smaller font in a low cell. */
const LINE_LENGTH_MAX = 12;

/** Renders an entry's content. A narrow cell hides the inner span, which leaves a write's value. */
function Command({ entry }: { readonly entry: EntryView }) {
  const text =
    entry.kind === "configuration"
      ? commandLabelOf(entry).replace(/[;:] /u, "\n")
      : cellText(entry, COMMAND_LENGTH_MAX);
  const valueAt = text.indexOf("=") + 1 || text.length;
  return (
    <small
      data-kind={entry.kind}
      data-wraps={countColumns(text) > LINE_LENGTH_MAX ? "" : undefined}
    >
      <span>
        {text.slice(0, valueAt)}
        <wbr />
      </span>
      {text.slice(valueAt)}
    </small>
  );
}

interface CellProps extends Pick<LargeLogProps, "renderCell" | "renderCommand"> {
  readonly node: ClusterNode;
  readonly column: LogColumn;
  readonly marks: readonly StageMark[];
}

function Cell({ node, column: { from, to }, marks, renderCell, renderCommand }: CellProps) {
  const entry = from === to ? entryAt(node, from) : undefined;
  const isCommitted = from <= node.commitIndex;
  // A question gives only the terms.
  const label = entry && (renderCell ? `term ${entry.term}` : cellLabel(entry, isCommitted));
  const mark = marks
    .filter((each) => each.kind === "cell")
    .findLast(({ nodeId, index }) => nodeId === node.nodeId && index === from);
  return (
    <div role="cell" className="slot" data-index={from} data-mark={mark && (mark.tone ?? "")}>
      {entry === undefined ? (
        from <= node.lastIndex ? (
          "⋯"
        ) : null
      ) : entry.term === 0 ? (
        // Only the impossible logs of a question have gaps.
        <span role="img" aria-label="no entry" />
      ) : (
        <div
          className={isCommitted ? "log-entry committed" : "log-entry"}
          translate="no"
          role="img"
          aria-label={label}
          title={label}
          {...hueOf(entry.term)}
        >
          <b>{entry.term}</b>
          {entry.kind === "command" && renderCommand ? (
            renderCommand(entry)
          ) : (
            <Command entry={entry} />
          )}
        </div>
      )}
      {mark?.formerTerm === undefined ? null : (
        <span className="tag" {...hueOf(mark.formerTerm)}>
          <i>was </i>
          {mark.formerTerm}
        </span>
      )}
      {mark?.text ? <span className="tag">{markLiterals(mark.text)}</span> : null}
      {renderCell?.(node.nodeId, from)}
    </div>
  );
}

interface RowProps
  extends Omit<CellProps, "column">, Pick<LargeLogProps, "renderControls" | "renderRemark"> {
  readonly columns: readonly LogColumn[];
}

function Row({ node, columns, marks, renderControls, renderRemark, ...cell }: RowProps) {
  const { nodeId, term, snapshotIndex } = node;
  const status = nodeStatus(node);
  const note = marks.findLast((mark) => mark.kind === "node" && mark.nodeId === nodeId);
  const compacted = hasSnapshot(node) ? columns.filter(({ to }) => to <= snapshotIndex).length : 0;
  return (
    <div role="row" data-node={nodeId} data-status={hasProcess(node) ? status : "down"}>
      <div role="rowheader">
        <div className="badge" {...hueOf(term)}>
          {nodeId}
          {renderControls?.(nodeId)}
        </div>
        <span className="role">
          {status} <small>term {term}</small>
        </span>
      </div>
      {compacted === 0 ? null : (
        <div
          role="cell"
          className="slot snapshot"
          aria-colspan={compacted}
          style={{ gridColumn: `span ${compacted}` }}
        >
          <span>snapshot up to {formatShortIndex(snapshotIndex)}</span>
        </div>
      )}
      {columns.slice(compacted).map((column) => (
        <Cell key={column.from} node={node} column={column} marks={marks} {...cell} />
      ))}
      <div role="cell" className="verdict-cell">
        {note && <MarkLabel mark={note} />}
        {renderRemark?.(nodeId)}
      </div>
    </div>
  );
}

export function LargeLog({
  nodes,
  marks,
  cells,
  fromIndex = 1,
  columnCount,
  keyNote,
  ...renderers
}: LargeLogProps) {
  const element = useRef<HTMLDivElement>(null);
  const fitting = Math.floor((useSize(element).width * CELLS_SHARE) / CELL_WIDTH_MIN);
  const fits = nodes.every(({ lastIndex }) => lastIndex - fromIndex < fitting);
  const marked = marks
    .flatMap((mark) => ("index" in mark ? mark.index : []))
    .concat(nodes.filter(hasSnapshot).map(({ snapshotIndex }) => snapshotIndex));
  const columns =
    columnCount !== undefined
      ? Array.from({ length: columnCount }, (_, at) => ({ from: at + 1, to: at + 1 }))
      : logColumnsOf(
          nodes,
          marked,
          fromIndex,
          // Only a command needs a wide cell.
          fits || cells === "terms"
            ? fitting
            : Math.min(ABRIDGED_COLUMNS_MAX, Math.ceil(fitting / 2)),
        );
  const frames = marks.filter((mark) => mark.kind === "column");
  const isNarrow = ({ from }: LogColumn) =>
    cells === "writes"
      ? !nodes.some((node) => entryAt(node, from)?.intent?.writes[0])
      : nodes.every((node) => {
          const entry = entryAt(node, from);
          return node.stateMachine && (entry ? isBookkeeping(entry) : from > node.lastIndex);
        });
  const widths = columns.map((column) => (isNarrow(column) ? 0.22 : 1));
  const style = {
    "--rows": nodes.length,
    "--units": widths.reduce((sum, width) => sum + width, 0),
    // Fractions that add up to less than 1 would leave part of the row empty.
    "--columns": widths.map((width) => `minmax(0, ${10 * width}fr)`).join(" "),
  } as CSSProperties;
  return (
    <div ref={element} className="large-log" data-cells={cells} style={style}>
      <div role="table" aria-label="Large logs">
        <div role="row">
          <div role="columnheader">index</div>
          {columns.map(({ from, to }) => {
            const frame = frames.findLast(({ index }) => index === from);
            return (
              <div
                key={from}
                role="columnheader"
                title={`Index ${formatIndexRange(from, to)}`}
                data-frame={frame && (frame.tone ?? "")}
                data-crowded={frames.length > 1 ? "" : undefined}
              >
                {from === to ? formatShortIndex(from, HEADING_DIGITS) : "…"}{" "}
                {frame && <MarkLabel mark={frame} />}
              </div>
            );
          })}
          <div role="columnheader">
            <span className="visually-hidden">{renderers.renderRemark ? "Answer" : "Remark"}</span>
          </div>
        </div>
        {nodes.map((node) => (
          <Row key={node.nodeId} node={node} columns={columns} marks={marks} {...renderers} />
        ))}
      </div>
      <p className="log-key">
        <span>Number and color: term. Solid: committed. Dashed: not known to be committed.</span>{" "}
        {cells === "writes" ? "Narrow entries are Raft's own bookkeeping." : keyNote}
      </p>
    </div>
  );
}
