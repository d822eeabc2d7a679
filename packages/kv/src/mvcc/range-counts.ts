/**
 * A cache of key counts for paginated reads. Each page reports the number of keys up to the range's
 * end, so without the cache a whole list would take quadratic time. A committed revision never
 * changes, so no write invalidates an entry.
 */
import { knob } from "@raftarium/knobs";

const ENTRIES_MAX = knob("rangeCounts.entriesMax", 1024, [2]);
/** Fewer keys are cheap to count again, and their entries would evict those of long lists. */
const KEYS_MIN = knob("rangeCounts.keysMin", 256, [1]);
/** This limit bounds the cache's memory, because a key can be as long as a request. */
const ID_LENGTH_MAX = knob("rangeCounts.idLengthMax", 4096, [16]);

export class RangeCountCache {
  readonly #counts = new Map<string, number>();

  /** Returns the number of keys in [start, end) at `revision`. A null `end` means no upper bound. */
  get(start: string, end: string | null, revision: number): number | undefined {
    return this.#counts.get(createId(start, end, revision));
  }

  /** Records a count at a committed revision, and evicts the oldest entry if the cache is full. */
  set(start: string, end: string | null, revision: number, count: number): void {
    if (count < KEYS_MIN.value) return;
    const id = createId(start, end, revision);
    if (id.length <= ID_LENGTH_MAX.value) this.#counts.set(id, count);
    if (this.#counts.size > ENTRIES_MAX.value)
      this.#counts.delete(this.#counts.keys().next().value!);
  }
}

function createId(start: string, end: string | null, revision: number): string {
  return `${revision} ${start.length} ${start}${end ?? ""}`;
}
