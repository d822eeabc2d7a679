/**
 * Estimates the clock skew between sources from the fastest message in each direction. Skew makes
 * one direction appear faster by as much as it makes the other appear slower.
 */

/** The time at which a message was sent or received, by the clock of its source. */
export interface LinkTimestamp {
  /** Key that is identical for the sender and the receiver of a message. */
  readonly link: string;
  readonly isSent: boolean;
  readonly us: number;
}

/** Returns the lowest apparent latency from one source to another, which skew can make negative. */
function minLatencyUs(from: readonly LinkTimestamp[], to: readonly LinkTimestamp[]): number | null {
  const sent = new Map<string, number[]>();
  for (const { link, isSent, us } of from) {
    if (!isSent) continue;
    const known = sent.get(link);
    if (known === undefined) sent.set(link, [us]);
    else known.push(us);
  }
  let least: number | null = null;
  const taken = new Map<string, number>();
  for (const { link, isSent, us } of to) {
    if (isSent) continue;
    const at = taken.get(link) ?? 0;
    taken.set(link, at + 1);
    // If a message was lost, later receive events are paired with earlier send events. This can
    // only overestimate the latency.
    const sentUs = sent.get(link)?.[at];
    if (sentUs !== undefined) least = Math.min(least ?? Infinity, us - sentUs);
  }
  return least;
}

/**
 * Returns the offset that aligns the second clock with the first, or null if the sources exchanged
 * no message.
 */
function offsetBetween(
  one: readonly LinkTimestamp[],
  other: readonly LinkTimestamp[],
): number | null {
  const [there, back] = [minLatencyUs(one, other), minLatencyUs(other, one)];
  if (there !== null && back !== null) return Math.round((back - there) / 2);
  if (there !== null) return there < 0 ? -there : 0;
  if (back !== null) return back < 0 ? back : 0;
  return null;
}

/** Returns, for each source, the offset that aligns its clock with that of the first source. */
export function clockOffsets(sources: readonly (readonly LinkTimestamp[])[]): readonly number[] {
  const shifts = new Map<number, number>([[0, 0]]);
  // Breadth-first search: the loop also visits the sources that it adds to the map.
  for (const [at, shiftUs] of shifts) {
    for (const [other, timestamps] of sources.entries()) {
      const between = shifts.has(other) ? null : offsetBetween(sources[at] ?? [], timestamps);
      if (between !== null) shifts.set(other, shiftUs + between);
    }
  }
  return sources.map((_, at) => shifts.get(at) ?? 0);
}
