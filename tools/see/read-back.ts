/** Runs a simulated cluster, prints it in the format of `raftarium see`, and checks that output. */
import { createReader, type ReaderOptions, type Run } from "@raftarium/see";
import type { Observation } from "@raftarium/observer";
import * as correctSimulator from "@raftarium/simulator";
import type { SimulationResult } from "@raftarium/simulator";
import type { Simulator } from "../mutants/load.ts";
import { AnyRaftPrinter } from "./printer.ts";

/**
 * Empty overrides select no scenario, with or without a planted bug.
 * `see` reads printed states, so a run continues until a bug has a visible effect.
 */
export const PRINTED_RUN = { overrides: {}, checksCauses: false } as const;

export interface ReadBackOptions {
  readonly seed: number;
  readonly seconds: number;
  /** A simulator that has a planted bug. */
  readonly simulator?: Simulator;
  /** False to end the run at the simulator's first violation. Defaults to true. */
  readonly toTheEnd?: boolean;
  /** Ends the run as failed after this many simulator events. Defaults to no limit. */
  readonly eventsMax?: number;
  /** Receives the simulator's own observations. */
  readonly onOriginal?: (observation: Observation) => void;
  readonly onLine?: (line: string) => void;
  /** Receives the observations that the reader derives from the printed lines. */
  readonly onRead?: ReaderOptions["onObservation"];
}

export interface ReadBackResult {
  readonly runs: readonly Run[];
  readonly simulation: SimulationResult;
}

export function readBack(options: ReadBackOptions): ReadBackResult {
  const { seed, seconds, simulator = correctSimulator, onOriginal, onLine, onRead } = options;
  const { toTheEnd = true, eventsMax = Infinity } = options;
  const reader = createReader(onRead === undefined ? {} : { onObservation: onRead });
  const nodeCount = simulator.nodeCountOf(seed);
  const print = (line: string): void => {
    onLine?.(line);
    reader.read(`${line}\n`);
  };
  const printer = new AnyRaftPrinter(nodeCount, print);
  const simulation = simulator.observeRun(
    { ...PRINTED_RUN, seed, nodeCount, seconds, toTheEnd, eventsMax },
    (observation) => {
      onOriginal?.(observation);
      printer.take(observation);
    },
  );
  printer.end();
  print(
    JSON.stringify({ raft: "run", outcome: simulation.violation === null ? "passed" : "failed" }),
  );
  reader.end();
  return { runs: reader.runs(), simulation };
}
