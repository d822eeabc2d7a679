/** Converts a cluster's failing run to a sequence, which may reproduce the failure without a cluster. */
import type { ApplyContext, EntryContext } from "@raftarium/node";
import {
  EPOCH_MS,
  type SimulatedStateMachine,
  type SequenceFailure,
  type SequenceStep,
  type StepContext,
} from "@raftarium/machine-testing";
import { simulateWithSteps, type SimulationOptions } from "../fuzz/simulation.ts";

/** Runs a seed, and returns the commands that it applied, or null if it has no violation. */
export function clusterSequenceOf(options: SimulationOptions): SequenceFailure | null {
  const isUpgrade = options.stateMachine?.upgradeFrom !== undefined;
  const steps: SequenceStep[] = [];
  let context: StepContext = { index: 0, term: 1, timeMs: EPOCH_MS, randomSeed: 0 };
  const { violation } = simulateWithSteps(options, (step) => {
    if (step.context !== null) context = toStepContext(step.context);
    if (step.kind === "upgrade") steps.push({ kind: "upgrade", context });
    else {
      const { timerKey } = step.context as EntryContext;
      steps.push({
        kind: "command",
        command: new Uint8Array(step.command),
        context: timerKey === undefined ? context : { ...context, timerKey },
        isObserved: true,
      });
    }
  });
  if (violation === null) return null;
  // Any node may have got the new release early. Of a definition, only the leader's release matters.
  if (isUpgrade && !isDefinition(options.stateMachine)) steps.unshift({ kind: "deploy" });
  // A migration that fails in its trial never reaches the log.
  if (isUpgrade && !steps.some(({ kind }) => kind === "upgrade")) {
    steps.push({ kind: "upgrade", context: { ...context, index: context.index + 1 } });
  }
  // The nodes may have restored a snapshot after any command. The reduction keeps those that matter.
  const withSnapshots = steps.flatMap((step): SequenceStep[] => [
    step,
    { kind: "catch-up" },
    { kind: "restart" },
  ]);
  const mayNeedSnapshots = ["snapshot completeness", "no crash of its own"].includes(
    violation.invariant,
  );
  return {
    seed: options.seed,
    isFromCluster: true,
    steps: mayNeedSnapshots ? withSnapshots : steps,
    violation,
  };
}

function isDefinition(release: SimulatedStateMachine): boolean {
  return release.versionsOf(release.create()) !== null;
}

function toStepContext(context: ApplyContext): StepContext {
  const { index, term, timeMs, seed } = context as EntryContext;
  return { index, term, timeMs, randomSeed: seed };
}
