/** Runs all liveness detectors, and reports each kind of problem at most once per run. */
import type { Observation } from "@raftarium/observer";
import { FailedElections } from "./elections.ts";
import { LeftBehind, SilentLeaders } from "./leaders.ts";
import { RunawayTerm, SilentNodes } from "./nodes.ts";
import type { FoundTrouble, Surroundings, Watch } from "./trouble.ts";

export class Troubles {
  readonly #watches: readonly Watch[];
  readonly #reported = new Set<string>();

  constructor(around: Surroundings) {
    const kinds = [FailedElections, SilentLeaders, LeftBehind, RunawayTerm, SilentNodes];
    this.#watches = kinds.map((Kind) => new Kind(around));
  }

  take(observation: Observation): readonly FoundTrouble[] {
    return this.#news((watch) => watch.take(observation));
  }

  end(): readonly FoundTrouble[] {
    return this.#news((watch) => watch.end?.() ?? null);
  }

  #news(ask: (watch: Watch) => FoundTrouble | null): readonly FoundTrouble[] {
    const found: FoundTrouble[] = [];
    for (const watch of this.#watches) {
      const trouble = ask(watch);
      if (trouble === null || this.#reported.has(trouble.name)) continue;
      this.#reported.add(trouble.name);
      found.push(trouble);
    }
    return found;
  }
}
