/** Formats what the nodes know about a client, for the inspector. */
import { fromBinaryString, nameOf, prefixEnd, labelOf } from "@raftarium/bytes";
import { formatElapsed } from "@raftarium/narration";
import {
  formatList,
  leaseLeftMs,
  type AvailabilityHistory,
  type ClientOutage,
  type ClientState,
  type ClusterView,
  type KeySpan,
  type OutageCause,
} from "@raftarium/observer";
import { CLIENT_FAULT_LABELS } from "@raftarium/scene/clients";

function formatRange({ key, rangeEnd }: KeySpan): string {
  const from = labelOf(fromBinaryString(key));
  if (rangeEnd === "") return from;
  if (rangeEnd === "\0") return key === "\0" || key === "" ? "all keys" : `${from} and after`;
  const isPrefix = rangeEnd === nameOf(prefixEnd(fromBinaryString(key)));
  return isPrefix ? `${from}*` : `${from} to ${labelOf(fromBinaryString(rangeEnd))}`;
}

export function formatEndpoints(view: ClusterView, { connections }: ClientState): string[] {
  return view.nodes.flatMap(({ nodeId, address }) => {
    const { length } = connections.filter((each) => each.nodeId === nodeId);
    if (length === 0) return [];
    const where = address === "" ? `node ${nodeId}` : `node ${nodeId} at ${address}`;
    return [length === 1 ? where : `${where}, ${length} connections`];
  });
}

export function formatWatches({ watches }: ClientState): string[] {
  return watches.map(
    ({ range, nodeId, revision }) =>
      `${formatRange(range)} on node ${nodeId}, at revision ${revision}`,
  );
}

export function formatLeases(view: ClusterView, { leaseIds }: ClientState, atUs: number): string[] {
  return leaseIds.map((leaseId) => {
    const lease = view.leases?.leases.find((each) => each.leaseId === leaseId);
    if (lease === undefined) return leaseId;
    const left = Math.ceil(leaseLeftMs(view, lease, atUs) / 1000);
    const keys = lease.keys.map(({ key }) => key);
    if (lease.keyCount > keys.length) keys.push(`${lease.keyCount - keys.length} more`);
    const attached = keys.length === 0 ? "no keys" : formatList(keys);
    return `${leaseId} (TTL ${lease.ttlMs / 1000} s, ${left} s left): ${attached}`;
  });
}

export function formatErrors({ rejected }: ClientState): string[] {
  return rejected
    .toSorted((a, b) => b.count - a.count)
    .map(({ method, code, count }) => `${count} × ${method}: ${code}`);
}

function formatCause(cause: OutageCause): string {
  switch (cause.kind) {
    case "fault":
      return CLIENT_FAULT_LABELS[cause.fault];
    case "reset":
      return "connection reset";
    case "node":
      return `node ${cause.nodeId} ${cause.health}`;
    case "rejected":
      return `node ${cause.nodeId} unavailable`;
  }
}

export function formatOutage(
  { cause, fromUs, toUs, isUnserved }: ClientOutage,
  history: AvailabilityHistory,
): string {
  if (toUs === null) return `${formatCause(cause)}, ongoing`;
  const length = formatElapsed((toUs - fromUs) / 1000, history.speedBetween(fromUs, toUs));
  const since = isUnserved === true ? ", not served since" : "";
  return `${formatCause(cause)}, ${length.replace(" ", "\u00A0")}${since}`;
}
