/**
 * Starts the longest files of each project first, so that none of them runs alone at the end. Vitest
 * alone orders them by size.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readDurations, recordedName } from "./durations.ts";

export default class LongestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durations = readDurations();
    const seconds = ({ moduleId }: TestSpecification): number =>
      durations[recordedName(moduleId)] ?? 0;
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the method of a sequencer
    const bySize = await super.sort(files);
    // A project's files stay together. A worker restarts when its project changes, and V8 then needs
    // several seconds to optimize the simulator again.
    return [...new Set(bySize.map(({ project }) => project))].flatMap((project) =>
      bySize.filter((file) => file.project === project).toSorted((a, b) => seconds(b) - seconds(a)),
    );
  }
}
