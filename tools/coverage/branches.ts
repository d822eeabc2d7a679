/** Instruments a source file with Istanbul, and lists its branches with their counts. */
import { createRequire } from "node:module";
import { join } from "node:path";
import { installTool } from "@raftarium/system/install-tool";

interface Location {
  /** The line is missing for the implicit `else` of an `if`. */
  readonly start: { readonly line?: number };
}

/** The parts of Istanbul's coverage of one file that are used here. */
export interface FileCoverage {
  readonly branchMap: Readonly<
    Record<string, { readonly type: string; readonly line: number; readonly locations: Location[] }>
  >;
  /** For each decision, the number of times that each of its branches was taken. */
  readonly b: Readonly<Record<string, readonly number[]>>;
}

interface Instrumenter {
  instrumentSync(source: string, path: string): string;
  lastFileCoverage(): FileCoverage;
}

const PROJECT = join(import.meta.dirname, "istanbul");
let instrumenter: Instrumenter | undefined;

function loadInstrumenter(): Instrumenter {
  installTool("Istanbul", PROJECT);
  const require = createRequire(join(PROJECT, "package.json"));
  const istanbul = require("istanbul-lib-instrument") as {
    createInstrumenter(options: object): Instrumenter;
  };
  return istanbul.createInstrumenter({ esModules: true, parserPlugins: ["typescript"] });
}

/** Returns the source with counters, and its coverage before anything has run. */
export function instrument(source: string, path: string) {
  instrumenter ??= loadInstrumenter();
  const code = instrumenter.instrumentSync(source, path);
  return { code, coverage: instrumenter.lastFileCoverage() };
}

export interface Branch {
  readonly line: number;
  /** Says which branch of the decision this is, such as `else` or `operand 2`. */
  readonly label: string;
  readonly count: number;
}

/** Lists the branches of a file. `runs` are the counters of the threads that loaded it. */
export function branchesOf({ branchMap }: FileCoverage, runs: readonly FileCoverage[]): Branch[] {
  return Object.entries(branchMap).flatMap(([id, { type, line, locations }]) =>
    locations.map(({ start }, index) => ({
      line: type === "if" ? line : (start.line ?? line),
      label: labelOf(type, index),
      count: runs.reduce((sum, { b }) => sum + b[id]![index]!, 0),
    })),
  );
}

function labelOf(type: string, index: number): string {
  if (type === "if" || type === "cond-expr") return index === 0 ? "then" : "else";
  if (type === "binary-expr") return `operand ${index + 1}`;
  return type === "switch" ? "case" : "default";
}
