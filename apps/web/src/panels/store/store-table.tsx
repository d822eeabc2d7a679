/** A table that shows the key-value stores of all nodes side by side. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { ROWS_IN_VIEW_MAX, customMachineOf, hasProcess } from "@raftarium/observer";
import { memo } from "react";
import { isJsonEqual, useThrottledView } from "../../state/hooks.ts";
import { nodeStatus } from "../log/log-model.ts";
import { StoreSearchBar } from "./store-search-bar.tsx";
import { storeTableOf, type StoreCell, type StoreRow, type StoreTable } from "./store-model.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { useStoreSearch } from "./use-store-search.ts";

function PendingValue({ value }: { readonly value: string | null }) {
  return <em>{value === null ? "to be deleted" : `→ ${sanitizeForDisplay(value)}`}</em>;
}

/** Renders a key's value on the node with the highest applied index. */
function Value({ value, pending }: Pick<StoreRow, "value" | "pending">) {
  return (
    <td className="value">
      {value === null ? (
        <span className="absent">–</span>
      ) : (
        <span className={pending === null ? "going" : ""}>{sanitizeForDisplay(value)}</span>
      )}
      {pending === undefined ? null : <PendingValue value={pending} />}
    </td>
  );
}

interface NodeCellProps {
  readonly cell: StoreCell;
  readonly row: StoreRow;
  readonly faint: boolean;
}

/** Renders one node's value for a key, with a remark if it differs from the reference node's. */
function NodeCell({ cell: { value, state, pending }, row, faint }: NodeCellProps) {
  const showsPending = pending !== undefined && (state !== "same" || pending !== row.pending);
  return (
    <td className={`${state}${faint ? " faint" : ""}`}>
      {value === null ? null : <span>{sanitizeForDisplay(value)}</span>}
      {value === null && state === "same" ? <span className="absent">–</span> : null}
      {state === "same" ? null : (
        <>
          {" "}
          <small>{state}</small>
        </>
      )}
      {showsPending ? <PendingValue value={pending} /> : null}
    </td>
  );
}

interface RowProps {
  readonly row: StoreRow;
  /** For each node, true if it has no process. */
  readonly faint: readonly boolean[];
}

const Row = memo(function Row({ row, faint }: RowProps) {
  return (
    <tr>
      <th scope="row">{sanitizeForDisplay(row.key)}</th>
      <Value value={row.value} pending={row.pending} />
      {row.cells.map((cell, at) => (
        <NodeCell key={cell.nodeId} cell={cell} row={row} faint={faint[at] === true} />
      ))}
    </tr>
  );
}, isJsonEqual);

export function StoreGrid() {
  const { view } = useThrottledView();
  const isTruncated = view.nodes.some((node) => node.rows.length >= ROWS_IN_VIEW_MAX);
  const search = useStoreSearch(view, isTruncated);
  const table = search.page?.table ?? storeTableOf(view, search.prefix);
  if (view.nodes.length === 0) return <NoClusterData />;
  if (table.rows.length === 0 && search.prefix === "") {
    if (customMachineOf(view) !== undefined) {
      return <p className="empty">The state machine has no rows to show yet. Propose a command.</p>;
    }
    return (
      <p className="empty">
        The stores are empty. Put a key: once it is committed, each node applies it to its own.
      </p>
    );
  }
  return (
    <>
      <StoreSearchBar {...search} isTruncated={isTruncated} />
      <Stores {...table} />
    </>
  );
}

function Stores({ nodes, rows }: StoreTable) {
  const faint = nodes.map((node) => !hasProcess(node));
  return (
    // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex -- it scrolls
    <div
      className="store-scroll scrolls"
      role="region"
      aria-label="Stores of all nodes"
      tabIndex={0}
    >
      <table className="store">
        <thead>
          <tr>
            <th scope="col" className="corner">
              <span className="visually-hidden">Key</span>
            </th>
            <th scope="col" className="value">
              Value
            </th>
            {nodes.map((node) => (
              <th scope="col" key={node.nodeId} className={!hasProcess(node) ? "faint" : ""}>
                <b>Node {node.nodeId}</b> <span>{nodeStatus(node)}</span>
                <small>applied {node.appliedIndex}</small>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row key={row.key} row={row} faint={faint} />
          ))}
        </tbody>
      </table>
    </div>
  );
}
