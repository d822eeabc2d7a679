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
  // A receiver may have got any copy of a message, so the latency counts from the first one.
  const sent = new Map<string, number>();
  for (const { link, isSent, us } of from) if (isSent && !sent.has(link)) sent.set(link, us);
  let least: number | null = null;
  for (const { link, isSent, us } of to) {
    const sentUs = isSent ? undefined : sent.get(link);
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
  if (there === null && back === null) return null;
  // Clocks by which no message arrives before it was sent need no correction.
  if ((there ?? 0) >= 0 && (back ?? 0) >= 0) return 0;
  return there !== null && back !== null ? Math.round((back - there) / 2) : (back ?? -there!);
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
