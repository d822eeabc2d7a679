/** Runs all liveness detectors, and reports each kind of problem at most once per run. */
import type { Observation } from "@raftarium/observer";
import { RepeatedSnapshots, SlowBacktracking } from "./backtracking.ts";
import { FailedElections } from "./elections.ts";
import { RepeatedRejections, SilentLeaders, StaleLeaders } from "./leaders.ts";
import { RunawayTerm, SilentNodes } from "./nodes.ts";
import type { DetectedProblem, DetectorContext, LivenessDetector } from "./detector.ts";

export class LivenessChecker {
  readonly #detectors: readonly LivenessDetector[];
  readonly #reported = new Set<string>();

  constructor(context: DetectorContext) {
    const kinds = [
      FailedElections,
      SilentLeaders,
      StaleLeaders,
      RepeatedRejections,
      SlowBacktracking,
      RepeatedSnapshots,
      RunawayTerm,
      SilentNodes,
    ];
    this.#detectors = kinds.map((Kind) => new Kind(context));
  }

  take(observation: Observation): readonly DetectedProblem[] {
    return this.#collectNew((detector) => detector.take(observation));
  }

  end(): readonly DetectedProblem[] {
    return this.#collectNew((detector) => detector.end?.() ?? null);
  }

  #collectNew(
    poll: (detector: LivenessDetector) => DetectedProblem | null,
  ): readonly DetectedProblem[] {
    const found: DetectedProblem[] = [];
    for (const detector of this.#detectors) {
      const problem = poll(detector);
      if (problem === null || this.#reported.has(problem.name)) continue;
      this.#reported.add(problem.name);
      found.push(problem);
    }
    return found;
  }
}
