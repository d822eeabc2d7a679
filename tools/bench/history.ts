/**
 * Measures the linearizability checker on valid and corrupted histories. Each history is checked by
 * running `raftarium client check-history`, so the times include process startup and parsing.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { formatHistory } from "@raftarium/linearizability";
import type { Operation, Verdict } from "@raftarium/linearizability";
import {
  FIFTY_CLIENTS_ONE_KEY,
  HISTORY_GENERATORS,
  DEFAULT_SHAPE,
  REGISTER_SHAPE,
  GENERIC_CORRUPTIONS,
  generateContendedHistory,
} from "@raftarium/linearizability/testing";
import type {
  Rng,
  ContentionShape,
  HistoryShape,
  GenericCorruption,
} from "@raftarium/linearizability/testing";
import { createRandom } from "@raftarium/node";

const crowd: HistoryShape = { ...DEFAULT_SHAPE, operations: 500, keys: 1, clients: 50 };
const mostlyCas = { put: 1, get: 2, delete: 0, cas: 5 };
const withDeletes = { put: 3, get: 5, delete: 1, cas: 1 };

/** Each entry has a name, the history's parameters and the target time in seconds. */
const shapes: readonly [string, HistoryShape, number][] = [
  ["10,000 operations, 20 keys, 10 clients", DEFAULT_SHAPE, 2],
  ["the same, with deletes", { ...DEFAULT_SHAPE, mix: withDeletes }, 2],
  ["the same, five values in all", { ...DEFAULT_SHAPE, values: 5 }, 2],
  ["the same, mostly cas", { ...DEFAULT_SHAPE, mix: mostlyCas }, 2],
  ["4,000 operations, one key, five values", { ...REGISTER_SHAPE, values: 5 }, 10],
  ["4,000 operations, one key, twenty values", { ...REGISTER_SHAPE, values: 20 }, 10],
  ["500 operations, one key, 50 clients", crowd, 10],
  ["the same, with deletes", { ...crowd, mix: withDeletes }, 10],
  ["the same, five values in all", { ...crowd, values: 5 }, 10],
  ["the same, twenty values in all", { ...crowd, values: 20 }, 10],
  ["the same, mostly cas", { ...crowd, mix: mostlyCas }, 10],
  ["the same, twenty values, stragglers", { ...crowd, values: 20, lengths: "stragglers" }, 10],
  ["the same, twenty values, mostly cas", { ...crowd, values: 20, mix: mostlyCas }, 10],
  ["the same, a third unknown", { ...crowd, unknownOneIn: 3 }, 10],
  ["the same, twenty values, a quarter unknown", { ...crowd, unknownOneIn: 4, values: 20 }, 10],
];

const someCas = { puts: 25, cas: 30 };
const fewPuts = { puts: 5, cas: 70 };
const tied = { keys: 20, puts: 25, cas: 10, txns: 20 };

/**
 * Benchmark cases from the high-contention history generator, whose clients never pause between
 * operations.
 */
const crowds: readonly [string, ContentionShape, number][] = [
  ["50 at once, two values", { ...FIFTY_CLIENTS_ONE_KEY, values: 2 }, 10],
  ["50 at once, twenty values", FIFTY_CLIENTS_ONE_KEY, 10],
  ["the same, a quarter unknown", { ...FIFTY_CLIENTS_ONE_KEY, unknown: 25 }, 10],
  [
    "the same, with deletes",
    { ...FIFTY_CLIENTS_ONE_KEY, puts: 30, deletes: 10, cas: 10, pace: "ends" },
    10,
  ],
  ["the same, some cas", { ...FIFTY_CLIENTS_ONE_KEY, ...someCas }, 10],
  ["the same, mostly cas", { ...FIFTY_CLIENTS_ONE_KEY, ...fewPuts }, 10],
  [
    "the same, mostly cas, a quarter unknown",
    { ...FIFTY_CLIENTS_ONE_KEY, ...fewPuts, unknown: 25 },
    10,
  ],
  [
    "the same, mostly cas, few that are long",
    { ...FIFTY_CLIENTS_ONE_KEY, ...fewPuts, pace: "heavy" },
    10,
  ],
  ["50 at once, five values, mostly cas", { ...FIFTY_CLIENTS_ONE_KEY, values: 5, ...fewPuts }, 10],
  [
    "50 at once, a hundred values, some cas",
    { ...FIFTY_CLIENTS_ONE_KEY, values: 100, ...someCas },
    10,
  ],
  [
    "50 at once, all values differ, some cas",
    { ...FIFTY_CLIENTS_ONE_KEY, values: null, ...someCas },
    10,
  ],
  [
    "10 clients, 5 tied keys",
    { ...FIFTY_CLIENTS_ONE_KEY, ...tied, keys: 5, clients: 10, values: null },
    10,
  ],
  [
    "10 clients, 20 tied keys",
    { ...FIFTY_CLIENTS_ONE_KEY, ...tied, clients: 10, values: null },
    10,
  ],
  [
    "10 clients, 20 tied keys, twenty values",
    { ...FIFTY_CLIENTS_ONE_KEY, ...tied, clients: 10 },
    10,
  ],
  ["50 clients, 20 tied keys", { ...FIFTY_CLIENTS_ONE_KEY, ...tied, values: null }, 10],
];

/**
 * One benchmark case: the parameters for generating a history, and the corruption to apply to it.
 */
interface HistoryCase {
  readonly shape: string;
  readonly history: string;
  readonly goalSeconds: number;
  readonly make: (rng: Rng) => readonly Operation[];
}

const good: GenericCorruption = (history) => [...history];

function historyCases(): readonly HistoryCase[] {
  const calm = shapes.flatMap(([shape, options, goalSeconds]) =>
    Object.entries(HISTORY_GENERATORS).map(([history, make]): HistoryCase => {
      return { shape, history, goalSeconds, make: (rng) => make(options, rng) };
    }),
  );
  const crowded = crowds.flatMap(([shape, options, goalSeconds]) =>
    Object.entries({ good, ...GENERIC_CORRUPTIONS }).map(([history, change]): HistoryCase => {
      const make = (rng: Rng): readonly Operation[] =>
        change(generateContendedHistory(options, rng), rng);
      return { shape, history, goalSeconds, make };
    }),
  );
  return [...calm, ...crowded];
}

export interface HistoryRow {
  readonly shape: string;
  readonly history: string;
  readonly verdicts: Partial<Record<Verdict, number>>;
  readonly windowMax: number;
  /**
   * The number of counterexamples (excerpts of a history that show a violation) that are not known
   * to be minimal.
   */
  readonly notSmallest: number;
  /** The longest run time over all seeds. */
  readonly processSecondsMax: number;
  readonly goalSeconds: number;
}

async function measure(
  directory: string,
  seeds: number,
  { shape, history, goalSeconds, make }: HistoryCase,
): Promise<HistoryRow> {
  const verdicts: Partial<Record<Verdict, number>> = {};
  let [processSecondsMax, windowMax, notSmallest] = [0, 0, 0];
  for (let seed = 1; seed <= seeds; seed += 1) {
    const operations = make(createRandom(seed));
    const name = `${shape} ${history} ${seed}`.replaceAll(/[^a-z0-9]+/gi, "-");
    const file = join(directory, `${name}.jsonl`);
    writeFileSync(file, formatHistory(operations));
    const { verdict, window, smallest, wallSeconds } = await runClient(file);
    processSecondsMax = Math.max(processSecondsMax, wallSeconds);
    windowMax = Math.max(windowMax, window.length);
    if (verdict === "illegal" && !smallest) notSmallest += 1;
    verdicts[verdict] = (verdicts[verdict] ?? 0) + 1;
  }
  return { shape, history, verdicts, windowMax, notSmallest, processSecondsMax, goalSeconds };
}

interface CheckResult {
  readonly verdict: Verdict;
  readonly window: readonly unknown[];
  readonly smallest: boolean;
  readonly wallSeconds: number;
}

const EXIT_CODES: Readonly<Record<Verdict, number>> = { ok: 0, illegal: 1, unknown: 2 };

function runClient(file: string): Promise<CheckResult> {
  const start = performance.now();
  const script = join(import.meta.dirname, "../../apps/cli/src/main.ts");
  const argv = [script, "check-history", file, "--output", "json"];
  return new Promise((resolve, reject) => {
    execFile(process.execPath, argv, { maxBuffer: 1 << 28 }, (error, output) => {
      const wallSeconds = (performance.now() - start) / 1000;
      const exitCode = error === null ? 0 : error.code;
      const { verdict, window = [], smallest = false } = JSON.parse(output) as Partial<CheckResult>;
      if (verdict !== undefined && EXIT_CODES[verdict] === exitCode)
        resolve({ verdict, window, smallest, wallSeconds });
      else reject(error ?? new Error(`expected a verdict and its exit code, got ${output}`));
    });
  });
}

function seconds(value: number): string {
  return `${value.toFixed(2)} s`;
}

function formatRow({ shape, history, verdicts, windowMax, ...row }: HistoryRow): string {
  const lines = Object.entries(verdicts)
    .map(([verdict, count]) => `${count} ${verdict}`)
    .join(", ");
  const goalNote = row.processSecondsMax < row.goalSeconds ? "" : "  over the goal";
  return [
    shape.padEnd(43),
    history.padEnd(24),
    lines.padEnd(22),
    `window ${windowMax}${row.notSmallest === 0 ? "" : " (not smallest)"}`.padEnd(26),
    `${seconds(row.processSecondsMax)} (goal ${row.goalSeconds} s)${goalNote}`,
  ].join(" ");
}

export interface HistoryBenchOptions {
  /** The number of histories per case. */
  readonly seeds: number;
  /**
   * Runs only the benchmark cases whose workload shape or history corruption has this text in its
   * name.
   */
  readonly only: string;
}

/** @param log receives each result line as soon as it is available */
export async function benchHistory(
  { seeds, only }: HistoryBenchOptions,
  log: (line: string) => void,
): Promise<readonly HistoryRow[]> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-histories-"));
  const rows: HistoryRow[] = [];
  try {
    const trivialFile = join(directory, "nothing.jsonl");
    const action = { kind: "get", key: "x", value: null } as const;
    writeFileSync(
      trivialFile,
      formatHistory([{ client: 1, action, call: 0, return: 1, outcome: "ok" }]),
    );
    await runClient(trivialFile);
    const { wallSeconds } = await runClient(trivialFile);
    log(`baseline (process startup with a trivial history): ${seconds(wallSeconds)}`);
    for (const historyCase of historyCases()) {
      if (!`${historyCase.shape}, ${historyCase.history}`.includes(only)) continue;
      const row = await measure(directory, seeds, historyCase);
      rows.push(row);
      log(formatRow(row));
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
  return rows;
}
