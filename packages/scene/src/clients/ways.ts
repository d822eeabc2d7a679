/** Finds a route from a client's row to a node that avoids the other nodes. */
import { moved, wayOf, within } from "../geometry.ts";
import { approach, pointAt } from "../lanes.ts";
import type { Lane, Layout, NodeId, Point } from "../types.ts";

/** The bends to try, in pixels. The first route that avoids all obstacles is used. */
const BENDS = [0, 45, -45, 90, -90, 150, -150, 220, -220];
/**
 * The fractions of the route at which it may bend. Bending near the client avoids a node that is
 * close to the column.
 */
const BENT_AT = [0.5, 0.2];
const CLEARANCE = 10;
/** The offset and radius of the circle that approximates a node's label. */
const NAME_AWAY = 28;
const NAME_RADIUS = 30;

function wayTo(layout: Layout, nodeId: NodeId, from: Point): Lane | null {
  const place = layout.places.get(nodeId);
  if (place === undefined) return null;
  const { timerRadius, places, size } = layout;
  const others = [...places.values()].filter((other) => other !== place);
  const { aside } = wayOf(from, place);
  const ways = BENDS.flatMap((by) =>
    BENT_AT.map((at): Lane => {
      const bend = by === 0 ? null : moved(within(from, place, at), aside, by * 2);
      const to = moved(place, wayOf(place, bend ?? from).along, timerRadius + 6);
      return { from, to, bend };
    }),
  );
  const isInside = (way: Lane) => {
    const { y } = pointAt(way, 0.5);
    return y > 0 && y < size.height;
  };
  const isFree = (way: Lane) =>
    isInside(way) &&
    others.every((other) => approach(way, other, timerRadius + CLEARANCE) === null);
  const names = others.flatMap(({ x, y, labelSide }) => {
    const away = { above: -1, below: 1, left: 0, right: 0 }[labelSide];
    return away === 0 ? [] : [{ x, y: y + away * (timerRadius + NAME_AWAY) }];
  });
  const isClear = (way: Lane) => names.every((name) => approach(way, name, NAME_RADIUS) === null);
  const free = ways.filter(isFree);
  return free.find(isClear) ?? free[0] ?? ways[0]!;
}

/** Caches routes for each layout, since nodes do not move while the layout is unchanged. */
const known = new WeakMap<Layout, Map<string, Lane | null>>();

/** Returns the route from a client's row to a node, or null if the node does not exist. */
export function wayFrom({ x, y }: Point, layout: Layout, nodeId: NodeId): Lane | null {
  const ways = known.get(layout) ?? new Map<string, Lane | null>();
  known.set(layout, ways);
  const key = `${nodeId} ${y}`;
  const way = ways.get(key) ?? wayTo(layout, nodeId, { x, y });
  ways.set(key, way);
  return way;
}
