/** Tests `raftarium see` against the simulator, for false alarms and for missed bugs. */
import { createReader, mainFinding, verdictOf, type Run } from "@raftarium/see";
import { createObservationChecker } from "@raftarium/checker";
import { spansToText } from "@raftarium/narration";
import { nodeCountOf } from "@raftarium/simulator";
import { loadMutant } from "../mutants/load.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { PRINTED_RUN, readBack } from "./read-back.ts";
import { CLOCKS, OUTPUT_VARIATIONS, splitByNode, type PrintedEvent } from "./variations.ts";

export const SECONDS_PER_SEED = 5;
const MUTANT_SECONDS = 20;

/** These variations omit evidence that a pass needs, but must not cause a finding or a doubt. */
const WITHOUT_EVIDENCE = new Set(["no messages are printed", "one node prints nothing"]);

function alarmIn(runs: readonly Run[], mayLackEvidence: boolean): string | null {
  const verdict = verdictOf(
    mayLackEvidence ? runs.map((run) => ({ ...run, evidence: "sufficient" })) : runs,
  );
  if (verdict === "no violation") return null;
  const [finding] = runs.flatMap(({ findings }) => findings);
  const [skipped] = runs.flatMap((run) => run.skipped);
  const reason = skipped?.reason ?? runs.flatMap(({ missing }) => missing).join(", ");
  return `${verdict}: ${finding === undefined ? reason : spansToText(finding.sentence)}`;
}

/**
 * Returns the false alarms of `see` for one seed of the correct implementation. The output is
 * checked as printed and in each of the named variations, also as one file for each node.
 */
export function falseAlarms(seed: number, variations: readonly string[]): readonly string[] {
  const lines: string[] = [];
  const { runs, simulation } = readBack({
    seed,
    seconds: SECONDS_PER_SEED,
    onLine: (line) => lines.push(line),
  });
  // A node that continues from an old copy of its directory has really lost data.
  if (simulation.faults.some(([kind]) => kind === "copy replaced its original")) return [];
  const events = lines.map((line) => JSON.parse(line) as PrintedEvent);
  // A member that the simulator never starts has no state, which a pass needs.
  const hasAbsentMember = hasUnstartedPeer(events);
  const varied = variations.flatMap((name) => {
    const printed = OUTPUT_VARIATIONS[name]!(events);
    const mayLackEvidence = hasAbsentMember || WITHOUT_EVIDENCE.has(name) || !hasLeader(printed);
    const inputs = Object.entries(CLOCKS).map(
      ([clocks, clock]) =>
        [`${name} in files with ${clocks} clocks`, splitByNode(printed, clock)] as const,
    );
    return [[name, [printed]] as const, ...inputs].flatMap(([condition, files]) => {
      const alarm = alarmIn(readFiles(files), mayLackEvidence);
      return alarm === null ? [] : [`if ${condition}, ${alarm}`];
    });
  });
  return [alarmIn(runs, hasAbsentMember || !hasLeader(events)) ?? [], varied].flat();
}

function readFiles(files: readonly (readonly PrintedEvent[])[]): readonly Run[] {
  const reader = createReader({ sources: files.length });
  for (const [source, events] of files.entries())
    for (const event of events) reader.read(`${JSON.stringify(event)}\n`, source);
  reader.end();
  return reader.runs();
}

/** The faults of a seed may prevent every election, and a pass needs a leader. */
function hasLeader(events: readonly PrintedEvent[]): boolean {
  return events.some(({ role }) => role === "leader");
}

function hasUnstartedPeer(events: readonly PrintedEvent[]): boolean {
  const starts = events.filter(({ raft }) => raft === "start");
  const peerIds = starts.flatMap((event) => event["peers"] as readonly number[]);
  return peerIds.some((id) => !starts.some(({ node }) => node === id));
}

export interface Detection {
  /**
   * - `found`: `see` reported a violation.
   * - `hint`: `see` only explained the failed run with a liveness problem or a suspicion.
   * - `missed`: the nodes' states violated an invariant, but `see` reported nothing.
   * - `not in printed state`: only the simulator's other checks failed, such as those of reads.
   * - `not triggered`: no seed failed.
   */
  readonly result: "found" | "hint" | "missed" | "not in printed state" | "not triggered";
  readonly seed: number | null;
  /** The name of the finding, or of the invariant that was violated. */
  readonly name: string;
}

/**
 * The search for a mutant ends once this many seeds have failed without `see` reporting a
 * violation.
 */
const FAILED_SEEDS_MAX = 3;

/**
 * The liveness invariants. A run that violates one may flood the network, so it is not continued.
 */
const LIVENESS: ReadonlySet<string> = new Set(["no time lost", "progress", "convergence"]);

/**
 * The maximum number of simulator events in one seed of a mutant. The correct implementation needs
 * far fewer.
 */
export const EVENTS_MAX = 50_000;

/** Prints and checks the seeds in which a mutant fails, until `see` reports a violation. */
export async function detectMutant(
  mutant: Mutant,
  seedsMax: number,
  eventsMax = EVENTS_MAX,
): Promise<Detection> {
  const simulator = await loadMutant(mutant);
  const options = { ...PRINTED_RUN, seconds: MUTANT_SECONDS, eventsMax };
  const failures: Detection[] = [];
  for (let seed = 1; seed <= seedsMax && failures.length < FAILED_SEEDS_MAX; seed += 1) {
    // A simulation without observations is much faster, so it selects the seeds.
    const { violation } = simulator.simulate({ ...options, seed, nodeCount: nodeCountOf(seed) });
    if (violation === null) continue;
    // This checker sees the same states as the printer, so it decides what `see` could have found.
    const checker = createObservationChecker({ restarts: true });
    const toTheEnd = !LIVENESS.has(violation.invariant);
    const { runs } = readBack({
      ...options,
      simulator,
      seed,
      toTheEnd,
      onOriginal: (each) => checker.observe(each),
    });
    const [finding] = runs.flatMap((run) => mainFinding(run) ?? []);
    if (finding?.kind === "promise") return { result: "found", seed, name: finding.name };
    const [visible] = checker.violations;
    if (visible !== undefined) failures.push({ result: "missed", seed, name: visible.invariant });
    else if (finding !== undefined) failures.push({ result: "hint", seed, name: finding.name });
    else failures.push({ result: "not in printed state", seed, name: violation.invariant });
  }
  const first = (wanted: Detection["result"]) => failures.find(({ result }) => result === wanted);
  const untriggered = { result: "not triggered", seed: null, name: "" } as const;
  return first("missed") ?? first("hint") ?? failures[0] ?? untriggered;
}
