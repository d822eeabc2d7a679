/** The totals of the sequences of one seed, one shard or a whole campaign. */

const COUNTERS = [
  "finished",
  "shortened",
  "commands",
  "rejected",
  "snapshots",
  "upgrades",
] as const;

export interface SeedNote {
  readonly seed: number;
  readonly explanation: string;
}

/** A shortened sequence has finished with fewer commands, because its state is large. */
export interface SequenceTotals extends Record<(typeof COUNTERS)[number], number> {
  /** The sequences without a verdict. They count nowhere else, and do not fail their seeds. */
  readonly unfinished: SeedNote[];
  /** The sequences whose migration may have lost data. */
  readonly warnings: SeedNote[];
}

export function emptySequenceTotals(): SequenceTotals {
  return {
    finished: 0,
    shortened: 0,
    commands: 0,
    rejected: 0,
    snapshots: 0,
    upgrades: 0,
    unfinished: [],
    warnings: [],
  };
}

export function addSequences(totals: SequenceTotals, added: SequenceTotals): void {
  for (const name of COUNTERS) totals[name] += added[name];
  for (const note of added.unfinished) totals.unfinished.push(note);
  for (const note of added.warnings) totals.warnings.push(note);
}

export function isSequenceTotals(value: unknown): value is SequenceTotals {
  const totals = (value ?? {}) as Partial<SequenceTotals>;
  return (
    COUNTERS.every((name) => Number.isFinite(totals[name])) &&
    [totals.unfinished, totals.warnings].every(
      (notes) => Array.isArray(notes) && notes.every(isSeedNote),
    )
  );
}

function isSeedNote(note: Partial<SeedNote> | null): boolean {
  return Number.isSafeInteger(note?.seed) && typeof note?.explanation === "string";
}

export function bySeed(left: Pick<SeedNote, "seed">, right: Pick<SeedNote, "seed">): number {
  return left.seed - right.seed;
}
