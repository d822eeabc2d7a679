/**
 * Tracks the outages of clients. An outage lasts from a failure that affects a client until the
 * client's next successful response, as far as the nodes can tell.
 */
import type { NodeId } from "@raftarium/raft";
import type { ClientEvent, ClientFault, ClientState } from "../client-observation.ts";
import type { Health, Observation } from "../observation.ts";

export type OutageCause =
  | { readonly kind: "fault"; readonly fault: ClientFault }
  | { readonly kind: "reset" }
  | { readonly kind: "node"; readonly nodeId: NodeId; readonly health: Health }
  | { readonly kind: "rejected"; readonly nodeId: NodeId };

export interface ClientOutage {
  readonly clientId: string;
  readonly cause: OutageCause;
  readonly fromUs: number;
  /** The end of the outage, or null if the client has not been served since. */
  readonly toUs: number | null;
  /**
   * True if `toUs` is only the end of the fault. The client had no connection then, so it may have
   * exited. Its next response extends the outage.
   */
  readonly isUnserved?: true;
}

type Outages = readonly ClientOutage[] | undefined;

const OUTAGES_MAX = 100;
/** The statuses with which a node reports that the cluster cannot serve a call. */
const UNAVAILABLE_CODES: ReadonlySet<string> = new Set(["UNAVAILABLE", "DEADLINE_EXCEEDED"]);

/** Returns true if no response reaches a client that has this fault. */
export function blocksResponses(fault: ClientFault | undefined): fault is ClientFault {
  return fault === "cut" || fault === "refuse" || fault === "hold-responses";
}

/**
 * Returns the outages after an observation, or the same list if nothing changed.
 * @param clients the state of the clients before the observation.
 */
export function foldOutages(
  outages: Outages,
  clients: readonly ClientState[],
  { body, nodeId, timeUs }: Observation,
): Outages {
  if (body.kind === "client-event") {
    const client = clients.find(({ id }) => id === body.clientId);
    const { event, clientId } = body;
    const cause = causeOf(event, nodeId);
    if (cause !== null) return begun(outages, clientId, cause, timeUs);
    const open = openOutage(outages, clientId);
    if (open === undefined || blocksResponses(client?.fault)) return outages;
    return isServed(event, timeUs - open.fromUs) ? ended(outages, open, timeUs) : outages;
  }
  let result = outages;
  if (body.kind === "client-settings-changed") {
    for (const { id, fault: before, connections } of clients) {
      const { fault } = body.clients.find(({ clientId }) => clientId === id) ?? {};
      const open = openOutage(result, id);
      if (blocksResponses(fault)) result = begun(result, id, { kind: "fault", fault }, timeUs);
      // A connection that outlived the fault works again at once, even if it carries no traffic.
      else if (blocksResponses(before) && open?.cause.kind === "fault") {
        result = ended(result, open, timeUs, connections.length === 0);
      }
    }
  } else if (body.kind === "health-changed") {
    const { health } = body;
    for (const client of clients.filter((each) => dependsOn(each, nodeId))) {
      const open = openOutage(result, client.id);
      if (health === "crashed" || health === "stopped" || health === "paused") {
        result = begun(result, client.id, { kind: "node", nodeId, health }, timeUs);
      } else if (open?.cause.kind === "node" && open.cause.nodeId === nodeId) {
        if (!blocksResponses(client.fault)) result = ended(result, open, timeUs);
      }
    }
  }
  return result;
}

/** Returns true if the client has a watch on the node, or no connection to any other. */
function dependsOn({ connections, watches }: ClientState, nodeId: NodeId): boolean {
  const isThere = (each: { readonly nodeId: NodeId }): boolean => each.nodeId === nodeId;
  return watches.some(isThere) || (connections.length > 0 && connections.every(isThere));
}

function causeOf(event: ClientEvent, nodeId: NodeId): OutageCause | null {
  if (event.kind === "disconnected" && event.byGate) return { kind: "reset" };
  const isRejected =
    event.kind === "calls"
      ? event.okCount === 0 && event.rejected.some(({ code }) => UNAVAILABLE_CODES.has(code))
      : event.kind === "watch-ended" && event.cause === "server";
  return isRejected ? { kind: "rejected", nodeId } : null;
}

/** Returns true if the event proves that the client received a response in the last `sinceUs`. */
function isServed(event: ClientEvent, sinceUs: number): boolean {
  switch (event.kind) {
    case "read":
    case "watch-created":
    case "watch-sent":
    case "lease-granted":
    case "lease-renewed":
    case "lock-acquired":
      return true;
    case "write":
      return event.response === "sent";
    case "calls":
      return event.okCount > 0 && event.durationUs < sinceUs;
    default:
      return false;
  }
}

function openOutage(outages: Outages, clientId: string): ClientOutage | undefined {
  const last = outages?.findLast((outage) => outage.clientId === clientId);
  return last?.toUs === null || last?.isUnserved === true ? last : undefined;
}

function begun(outages: Outages, clientId: string, cause: OutageCause, fromUs: number): Outages {
  const open = openOutage(outages, clientId);
  if (open !== undefined) return open.toUs === null ? outages : ended(outages, open, null);
  return [...(outages ?? []), { clientId, cause, fromUs, toUs: null }].slice(-OUTAGES_MAX);
}

/** Sets the end of an outage. Null reopens it. */
function ended(
  outages: Outages,
  open: ClientOutage,
  atUs: number | null,
  isUnserved = false,
): Outages {
  const { clientId, cause, fromUs } = open;
  const toUs = atUs === null ? null : Math.max(atUs, fromUs);
  const changed = { clientId, cause, fromUs, toUs, ...(isUnserved && { isUnserved }) };
  return outages?.map((outage) => (outage === open ? changed : outage));
}
