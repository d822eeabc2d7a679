/**
 * Spreads the long simulations among the end-to-end tests, whose waits would leave the CPUs idle.
 * Vitest alone runs one project after another, and orders their files by size.
 */
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** The files that take longest. They start early, so that none of them runs alone at the end. */
const LONG_FILES: readonly string[] = [
  "test/deterministic/simulation/command.test.ts",
  "test/deterministic/simulation/mutants.test.ts",
  "test/deterministic/simulation/simulation.test.ts",
  "test/deterministic/simulation/stored-state.test.ts",
  "test/deterministic/challenges/challenges.test.ts",
  "apps/web/src/lessons/manual-play.sim.test.ts",
  "packages/lessons/src/walkthrough/walkthrough.sim.test.ts",
  "packages/simulator/src/interactive/sites.sim.test.ts",
  "test/e2e/package/package.test.ts",
  "test/e2e/browser/static-site.test.ts",
  "test/e2e/browser/recorded.test.ts",
  "test/e2e/docs/commands.test.ts",
  "test/e2e/compatibility/state-machines.test.ts",
  "test/e2e/processes/membership.test.ts",
  "test/e2e/processes/procedures.test.ts",
  "test/e2e/processes/full-disk.test.ts",
  "test/e2e/processes/drill.test.ts",
];

const isLong = ({ moduleId }: TestSpecification): boolean =>
  LONG_FILES.some((file) => moduleId.endsWith(`/${file}`));

export default class OverlappingSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the method of a sequencer
    const sorted = await super.sort(files);
    const endToEnd = sorted
      .filter(({ project }) => project.name === "e2e")
      .toSorted((a, b) => Number(isLong(b)) - Number(isLong(a)));
    // A worker restarts when its project changes, so the short simulations stay together at the end.
    const simulations = sorted.filter((file) => file.project.name === "sim" && isLong(file));
    const stride = endToEnd.length / simulations.length;
    const alternating = simulations.flatMap((file, at) => [
      file,
      ...endToEnd.slice(Math.round(at * stride), Math.round((at + 1) * stride)),
    ]);
    return [...new Set([...alternating, ...endToEnd, ...sorted])];
  }
}
