/**
 * Animates requests, responses and watch events between clients and nodes. Real requests arrive too
 * fast to see, so each hop is drawn with a fixed duration, unless its link takes longer. A pending
 * request stays at the node where it is waiting.
 */
import {
  linkKey,
  proposalsOf,
  transitFractionAt,
  type ClusterView,
  type RequestView,
} from "@raftarium/observer";
import { findQueueReader, isFromWebUi, isLeaseMaintenance, programKey } from "@raftarium/narration";
import { laneOf } from "../lanes.ts";
import type { Layout, Stage } from "../types.ts";
import { routeOriginOf, clientsOf } from "./column.ts";
import { WEB_UI_ROW_ID, anonymousRowIdOf } from "./rows.ts";
import type {
  ClientRequestMark,
  ClientMark,
  ClientMotion,
  ClientsMark,
  LockQueueMark,
  WatchEventMark,
} from "./types.ts";
import { placeLabel, routeFrom } from "./routes.ts";

/**
 * The animation time of one hop of a request: from the client to a node, from that node to the
 * leader, or back.
 */
const LEG_US = 340_000;
/** A delayed request stays short of the leader until its arrival is observed. */
const UNCONFIRMED_FRACTION_MAX = 0.9;
const FADE_US = 500_000;
/**
 * The maximum number of requests that are animated at once, counted separately for lease
 * maintenance.
 */
const REQUESTS_MAX = 8;

type StageGeometry = Pick<Stage, "layout" | "stops">;

/** Caches the newest requests of each cluster view, keyed by the view's immutable request map. */
const recent = new WeakMap<ClusterView["requests"], readonly RequestView[]>();

function recentOf({ requests }: ClusterView): readonly RequestView[] {
  const known = recent.get(requests);
  if (known !== undefined) return known;
  const all = [...requests.values()];
  const newestOf = (upkeep: boolean) =>
    all.filter((request) => isLeaseMaintenance(request) === upkeep).slice(-REQUESTS_MAX);
  // Limit lease maintenance requests separately. They are frequent and must not displace a pending
  // write.
  const newest = [...newestOf(true), ...newestOf(false)];
  recent.set(requests, newest);
  return newest;
}

function fraction(timeUs: number, fromUs: number): number {
  return Math.max(0, Math.min(1, (timeUs - fromUs) / LEG_US));
}

/**
 * Returns the key of the client row that sent a request. Lease holders are identified by the lease
 * id in the request.
 */
function keyOf(request: RequestView, rows: readonly ClientMark[], view: ClusterView): string {
  if (isFromWebUi(request)) return WEB_UI_ROW_ID;
  if (request.client === undefined) return anonymousRowIdOf(view, request);
  const { intent, description } = request;
  const ownLeaseId = intent?.leaseId ?? findQueueReader(request, view)?.leaseId;
  const isOf = ({ leaseId }: LockQueueMark) =>
    leaseId === ownLeaseId || description.endsWith(`/${leaseId}`);
  const row = rows.find(({ lockQueue }) => lockQueue !== null && isOf(lockQueue));
  const key = row?.key ?? programKey(request.client, false, view);
  // If a client's only row is in a lock's wait queue, draw its other requests from that row.
  const own =
    rows.find((each) => each.key === key) ?? rows.find(({ clientId }) => clientId === key);
  return own?.key ?? key;
}

/** Returns how far along its link a forwarded request can be. */
function outboundLimitOf(view: ClusterView, request: RequestView, timeUs: number): number {
  const { outbound, outcome, forwardedTo, finishedAtUs } = request;
  const hasArrived = outcome === "ok" || proposalsOf(request).at(-1)?.leaderId === forwardedTo;
  if (outbound === undefined || hasArrived) return 1;
  const covered = transitFractionAt(view, outbound, finishedAtUs ?? timeUs);
  return Math.min(UNCONFIRMED_FRACTION_MAX, covered);
}

/** Returns the progress of the leader's response, while it is on a delayed link. */
function relayedBackOf(
  view: ClusterView,
  { inbound, forwardedTo, nodeId }: RequestView,
  timeUs: number,
  stops: StageGeometry["stops"],
): Pick<ClientRequestMark, "relayedBack"> {
  if (inbound === undefined || forwardedTo === null) return {};
  const stop = stops.get(linkKey(forwardedTo, nodeId)) ?? 1;
  return { relayedBack: Math.min(stop, transitFractionAt(view, inbound, timeUs)) };
}

function requestMarksOf(
  view: ClusterView,
  timeUs: number,
  { layout, stops }: StageGeometry,
  clients: ClientsMark,
): readonly ClientRequestMark[] {
  const marks: ClientRequestMark[] = [];
  for (const request of recentOf(view)) {
    const { startedAtUs, finishedAtUs, forwardedTo, nodeId, outcome, index } = request;
    const route = routeFrom(
      routeOriginOf(clients, keyOf(request, clients.rows, view), layout),
      layout,
      nodeId,
    );
    if (route === null || timeUs < startedAtUs) continue;
    const onward = forwardedTo === null ? null : laneOf(layout, nodeId, forwardedTo);
    const arrivedUs = startedAtUs + LEG_US * (onward === null ? 1 : 2);
    const backUs = finishedAtUs === null ? Infinity : Math.max(finishedAtUs, arrivedUs);
    const goneUs = timeUs - backUs - LEG_US;
    // If the leader has proposed the forwarded request, it was delivered, even if the link was cut
    // afterward.
    const isDelivered = forwardedTo === null || index !== null;
    const stop = isDelivered ? 1 : (stops.get(linkKey(nodeId, forwardedTo)) ?? 1);
    if (goneUs > FADE_US || request.abandoned === true) continue;
    const isUnlisted = !layout.hasColumn && (clients.title === null || isFromWebUi(request));
    marks.push({
      key: request.requestId,
      route,
      labelAt: isUnlisted ? placeLabel(layout, route) : undefined,
      onward,
      out: fraction(timeUs, startedAtUs),
      on: Math.min(
        stop,
        fraction(timeUs, startedAtUs + LEG_US),
        outboundLimitOf(view, request, timeUs),
      ),
      ...(timeUs >= arrivedUs && relayedBackOf(view, request, timeUs, stops)),
      back: backUs === Infinity || timeUs < backUs ? null : fraction(timeUs, backUs),
      opacity: goneUs > 0 ? 1 - goneUs / FADE_US : 1,
      succeeded: outcome === "ok",
      isLeaseMaintenance: !isFromWebUi(request) && isLeaseMaintenance(request),
    });
  }
  return marks;
}

/**
 * Returns the watch events in transit. Events for a client without a row in the client list are not
 * drawn.
 */
function watchEventMarksOf(
  view: ClusterView,
  timeUs: number,
  layout: Layout,
  rows: readonly ClientMark[],
): readonly WatchEventMark[] {
  return (view.notified ?? []).flatMap(({ client, nodeId, atUs }): readonly WatchEventMark[] => {
    const back = (timeUs - atUs) / (2 * LEG_US);
    if (back < 0 || back >= 1) return [];
    const row = rows.find(({ key }) => key === programKey(client, true, view));
    const route = row === undefined || row.isBlocked ? null : routeFrom(row, layout, nodeId);
    return route === null ? [] : [{ key: `${atUs} ${client.address}`, route, back }];
  });
}

/**
 * Returns the requests and watch events that are moving between clients and nodes at the given
 * time.
 */
export function clientMotionOf(
  view: ClusterView,
  timeUs: number,
  geometry: StageGeometry,
): ClientMotion {
  const { layout } = geometry;
  const clients = clientsOf(view, timeUs, layout);
  return {
    requests: requestMarksOf(view, timeUs, geometry, clients),
    watchEvents: watchEventMarksOf(view, timeUs, layout, clients.rows),
  };
}

/** Returns true if two frames have the same positions and opacities. */
export function isSameMotion(one: ClientMotion, other: ClientMotion): boolean {
  const isSame =
    one.requests.length === other.requests.length &&
    one.watchEvents.length === other.watchEvents.length;
  return (
    isSame &&
    one.watchEvents.every(({ back }, at) => back === other.watchEvents[at]?.back) &&
    one.requests.every(({ out, on, relayedBack, back, opacity }, at) => {
      const then = other.requests[at];
      return (
        out === then?.out &&
        on === then.on &&
        relayedBack === then.relayedBack &&
        back === then.back &&
        opacity === then.opacity
      );
    })
  );
}
