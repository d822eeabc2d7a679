/**
 * Runs and reduces sequences in threads of their own. Only a new thread gives a module new instances
 * of its imports, and a sequence that has to be stopped must not affect the clusters' runs. Each thread
 * has its own temporary directory, so that it does not touch the files of those runs.
 */
import { commandCountOf, type Reduction } from "@raftarium/machine-testing";
import { SEQUENCE_WATCHDOG_SECONDS } from "../budget.ts";
import type { SimulateCommandOptions } from "../options.ts";
import type { SeedResult } from "../run-seed.ts";
import { SimulationThread } from "../simulation-thread.ts";
import { StoredStateError } from "../stored-state.ts";
import { createPosition, readPosition } from "./position.ts";
import type { SequenceResults, SequenceTask, TranscribedFailure } from "./tasks.ts";
import { emptySequenceTotals } from "./totals.ts";

/** Each sequence loads an instance of the module, which is freed only when its thread ends. */
const SEQUENCES_PER_THREAD_MAX = 100;
/** After this many timeouts, the remaining sequences are skipped, unless at least as many finished. */
const TIMEOUTS_MAX = 3;

/** The outcomes of a campaign's sequences, which its runners count together. */
export interface SequenceTally {
  finished: number;
  timeouts: number;
}

/** The reason why a task has no result. */
interface Unfinished {
  readonly explanation: string;
  readonly isOutOfTime: boolean;
}

async function attempt<Task extends SequenceTask>(
  thread: SimulationThread,
  task: Task,
  onProgress?: (progress: string) => void,
): Promise<SequenceResults[Task["kind"]] | Unfinished | null> {
  try {
    const result = await thread.run<SequenceResults[Task["kind"]]>(task, onProgress);
    if (result === null || !("budget" in result)) return result;
    return { explanation: result.explanation, isOutOfTime: result.budget === "time" };
  } catch (error) {
    // A module that numbers its files finds those of its earlier instance, although no run shares any.
    if (error instanceof StoredStateError && !error.isFirstReplica) throw error;
    return {
      explanation: error instanceof Error ? error.message : String(error),
      isOutOfTime: false,
    };
  }
}

export class SequenceRunner {
  readonly #options: SimulateCommandOptions;
  readonly #signal: AbortSignal;
  readonly #tally: SequenceTally;
  #thread: SimulationThread | null = null;
  /** The number of sequences that the current thread has run. */
  #count = 0;

  constructor(options: SimulateCommandOptions, signal: AbortSignal, tally: SequenceTally) {
    this.#options = { ...options, watchdog: options.watchdog ?? SEQUENCE_WATCHDOG_SECONDS };
    this.#signal = signal;
    this.#tally = tally;
  }

  /** Adds a seed's sequence to the result of its cluster's run. Returns null if it is interrupted. */
  async addTo(cluster: SeedResult): Promise<SeedResult | null> {
    const { stateMachine, commands } = this.#options;
    if (stateMachine === null || commands === 0 || cluster.violation !== null) return cluster;
    const tally = this.#tally;
    if (tally.timeouts >= TIMEOUTS_MAX && tally.timeouts > tally.finished) {
      return { ...cluster, sequences: { ...emptySequenceTotals(), skipped: 1 } };
    }
    return this.#run(cluster);
  }

  async #run(cluster: SeedResult): Promise<SeedResult | null> {
    const { seed } = cluster;
    const position = createPosition();
    const isNewThread = this.#thread === null;
    this.#thread ??= new SimulationThread(this.#options, this.#signal);
    this.#count += 1;
    const result = await attempt(this.#thread, { kind: "generate", seed, position });
    if (result === null) return null;
    const isFinished = "violation" in result;
    const hasPassed = isFinished && result.violation === null;
    if (!hasPassed || this.#count >= SEQUENCES_PER_THREAD_MAX) this.close();
    const isOutOfTime = !isFinished && result.isOutOfTime;
    // A rerun could lose the failure of an `apply` that is not deterministic.
    const isRepeatable = !isFinished || Object.keys(result.sequences.unrepeatable).length === 0;
    // Earlier seeds may have left state in the module's imports, which a replay would not have.
    if (!hasPassed && !isNewThread && !isOutOfTime && isRepeatable) return this.#run(cluster);
    if (isFinished) this.#tally.finished += 1;
    if (isOutOfTime) this.#tally.timeouts += 1;
    if (isFinished) return { ...cluster, ...result, isInSequence: !hasPassed };
    const explanation = isOutOfTime
      ? `the run did not end within ${this.#options.watchdog} s, and reached ${readPosition(position) || "no command"}; ` +
        "if the machine is slow and does not loop there, lower --commands or raise --watchdog"
      : result.explanation;
    return {
      ...cluster,
      sequences: { ...emptySequenceTotals(), unfinished: [{ seed, explanation }] },
    };
  }

  close(): void {
    this.#thread?.close();
    [this.#thread, this.#count] = [null, 0];
  }
}

export interface FailingSequence extends TranscribedFailure {
  readonly seed: number;
  /** The number of commands before the reduction. */
  readonly commandsBefore: number;
  /** The work that the reduction took, or the reason why the sequence is not reduced. */
  readonly reduction: Omit<Reduction, "failure"> | string;
}

/**
 * Returns the commands of a failing seed, reduced if the options ask for it. Returns null if the
 * failure needs a cluster or does not recur, or if `signal` is aborted first.
 */
export async function findFailingSequence(
  options: SimulateCommandOptions,
  {
    seed,
    nodeCount,
    isInSequence = false,
  }: Pick<SeedResult, "seed" | "nodeCount" | "isInSequence">,
  onProgress: (progress: string) => void,
  signal: AbortSignal,
): Promise<FailingSequence | null> {
  let obstacle = null as Unfinished | null;
  const inNewThread = async <Task extends SequenceTask>(
    task: Task,
  ): Promise<SequenceResults[Task["kind"]] | null> => {
    const thread = new SimulationThread({ ...options, nodeCount }, signal);
    const result = await attempt(thread, task, onProgress).finally(() => thread.close());
    if (result === null || !("isOutOfTime" in result)) return result;
    obstacle = result;
    return null;
  };
  const collected = await inNewThread({ kind: "collect", seed, isInSequence });
  if (collected === null) return null;
  const { failure, transcript } = collected;
  const origin = { seed, commandsBefore: commandCountOf(failure.steps) };
  // Replays that share an instance of the module are faster, but its variables can mislead them.
  for (const reloads of options.shrinks ? [false, true] : []) {
    const reduction = await inNewThread({ kind: "reduce", failure, reloads });
    const confirmed =
      reduction && (await inNewThread({ kind: "confirm", failure: reduction.failure }));
    if (reduction !== null && confirmed !== null) return { ...origin, ...confirmed, reduction };
    if (obstacle?.isOutOfTime === true) break;
  }
  if (transcript === null) return null;
  let reason =
    obstacle?.explanation ??
    "the failure also depends on a generator, on state outside the machine, or on a value that no seed repeats, such as randomUUID()";
  if (signal.aborted) reason = "the reduction was interrupted";
  if (!options.shrinks) reason = "--no-shrink was given";
  const confirmed = await inNewThread({ kind: "confirm", failure });
  return {
    ...origin,
    violation: failure.violation,
    transcript,
    dependsOnTime: true,
    ...confirmed,
    reduction: reason,
  };
}
