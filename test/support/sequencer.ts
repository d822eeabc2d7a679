/**
 * Starts the longest files first, so that none of them runs alone at the end. It also spreads the long
 * simulations among the end-to-end tests, whose waits would leave the CPUs idle. Vitest alone runs
 * one project after another, and orders their files by size.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readDurations, recordedName } from "./durations.ts";

/** A worker restarts when its project changes, so shorter simulations stay together at the end. */
const SPREAD_SECONDS_MIN = 15;

export default class OverlappingSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durations = readDurations();
    const seconds = ({ moduleId }: TestSpecification): number =>
      durations[recordedName(moduleId)] ?? 0;
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the method of a sequencer
    const bySize = await super.sort(files);
    const sorted = [...new Set(bySize.map(({ project }) => project))].flatMap((project) =>
      bySize.filter((file) => file.project === project).toSorted((a, b) => seconds(b) - seconds(a)),
    );
    const endToEnd = sorted.filter(({ project }) => project.name === "e2e");
    const simulations = sorted.filter(
      (file) => file.project.name === "sim" && seconds(file) >= SPREAD_SECONDS_MIN,
    );
    const stride = endToEnd.length / simulations.length;
    const alternating = simulations.flatMap((file, at) => [
      file,
      ...endToEnd.slice(Math.round(at * stride), Math.round((at + 1) * stride)),
    ]);
    return [...new Set([...alternating, ...endToEnd, ...sorted])];
  }
}
