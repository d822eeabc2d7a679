/** Reruns one seed to shrink it, explain it or record it. */
import { explain, shrink, type ShrinkProgress, type ShrinkResult } from "@raftarium/simulator";
import { saveRecording } from "./recording.ts";
import { machineOptionOf, simulationOptionsOf, type SeedSettings } from "./run-seed.ts";

export interface InspectionRequest {
  readonly seed: number;
  readonly nodeCount: number;
  readonly shrinks: boolean;
  readonly explains: boolean;
  /** Path of the recording to write, or null to write none. */
  readonly recording: string | null;
}

/** The part of a shrinking result that is reported, which can be sent between threads. */
export type ShrinkSummary = Omit<ShrinkResult, "options" | "result"> & {
  readonly options: Pick<ShrinkResult["options"], "seed" | "schedule">;
  readonly result: Pick<ShrinkResult["result"], "violation" | "simulatedUs">;
};

export interface Inspection {
  readonly shrunk: ShrinkSummary | null;
  /** The event trace, or null if it was not requested. */
  readonly story: string | null;
  /** The reason why the recording could not be saved, if any. */
  readonly recordingError?: string;
}

/** @param onRun called before each run, with the shrinking progress, or null outside shrinking. */
export async function inspect(
  work: SeedSettings,
  { seed, nodeCount, shrinks, explains, recording }: InspectionRequest,
  onRun: (progress: ShrinkProgress | null) => void,
): Promise<Inspection> {
  const whole = simulationOptionsOf({ ...work, nodeCount }, seed, await machineOptionOf(work));
  const found = shrinks ? shrink(whole, onRun) : null;
  const run = found?.options ?? whole;
  onRun(null);
  const inspection = { shrunk: found && toShrunk(found), story: explains ? explain(run) : null };
  if (recording === null) return inspection;
  onRun(null);
  try {
    saveRecording(recording, run);
    return inspection;
  } catch (error) {
    const recordingError = error instanceof Error ? error.message : String(error);
    return { ...inspection, recordingError };
  }
}

function toShrunk({ options, result, ...rest }: ShrinkResult): ShrinkSummary {
  const { seed, schedule } = options;
  const { violation, simulatedUs } = result;
  return {
    ...rest,
    result: { violation, simulatedUs },
    options: { seed, ...(schedule && { schedule }) },
  };
}
