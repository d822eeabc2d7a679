/** A table that shows the key-value stores of all nodes side by side. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { formatValueLabel } from "@raftarium/narration";
import { ROWS_IN_VIEW_MAX, customMachineOf, hasNoData, hasProcess } from "@raftarium/observer";
import { createContext, memo, use } from "react";
import {
  isJsonEqual,
  useCommands,
  useServices,
  useTimeline,
  useThrottledView,
} from "../../state/hooks.ts";
import { nodeStatus } from "../log/log-model.ts";
import { BytesLabel } from "./bytes-label.tsx";
import { findBytes, type StorePage } from "./store-search.ts";
import { StoreSearchBar } from "./store-search-bar.tsx";
import { storeTableOf, type StoreCell, type StoreRow, type StoreTable } from "./store-model.ts";
import { NoClusterData } from "../no-cluster-data.tsx";
import { useStoreSearch } from "./use-store-search.ts";

const FetchedPage = createContext<StorePage | null>(null);

/** Renders the key of a row, or one of its values. */
function Stored({ row: { key }, value }: { readonly row: StoreRow; readonly value?: string }) {
  const [{ timeline }, commands, page] = [useServices(), useCommands(), use(FetchedPage)];
  // A custom state machine formats its rows itself, so they are not labels.
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  if (isCustom) return sanitizeForDisplay(value ?? key);
  const load = () => findBytes(timeline.getState().view, commands, page, { key, value });
  return (
    <BytesLabel name={value === undefined ? "Key" : "Value"} label={value ?? key} load={load} />
  );
}

function PendingValue({ value }: { readonly value: string | null }) {
  return value === null ? (
    <em>to be deleted</em>
  ) : (
    <em>
      not applied yet: <span translate="no">{sanitizeForDisplay(formatValueLabel(value))}</span>
    </em>
  );
}

/** A longer value gets a wider column. */
const SHORT_VALUE_LENGTH_MAX = 24;

/** Renders a key's value on the node with the highest applied index. */
function Value({ row }: { readonly row: StoreRow }) {
  const { value, pending } = row;
  return (
    <td className={(value?.length ?? 0) > SHORT_VALUE_LENGTH_MAX ? "value long" : "value"}>
      {value === null ? (
        <span className="absent">–</span>
      ) : (
        <span className={pending === null ? "going" : ""} translate="no">
          <Stored row={row} value={value} />
        </span>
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
      {value === null ? null : (
        <span translate="no">
          {state === "same" ? (
            sanitizeForDisplay(formatValueLabel(value))
          ) : (
            <Stored row={row} value={value} />
          )}
        </span>
      )}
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
      <th scope="row" translate="no">
        <Stored row={row} />
      </th>
      <Value row={row} />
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
  if (table.rows.length === 0 && search.prefix === "" && search.page === null) {
    // A node that is starting, or has lost its data, cannot tell what the store holds.
    if (view.nodes.every(({ appliedIndex }) => appliedIndex === 0)) return <NoClusterData />;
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
    <FetchedPage value={search.page}>
      <StoreSearchBar {...search} isTruncated={isTruncated} isEmpty={table.rows.length === 0} />
      <Stores {...table} />
    </FetchedPage>
  );
}

function Stores({ nodes, rows }: StoreTable) {
  const faint = nodes.map((node) => !hasProcess(node));
  return (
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
                <b>Node {node.nodeId}</b>{" "}
                <span>{hasNoData(node) ? "no data" : nodeStatus(node)}</span>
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
