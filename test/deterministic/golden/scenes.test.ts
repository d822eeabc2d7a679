/**
 * Golden tests of the scene's SVG output. `vitest -u` rewrites the golden files; review any
 * difference before committing it.
 */
import { createFold, type Observation } from "@raftarium/observer";
import { DARK, LIGHT, sceneOf, type Palette } from "@raftarium/scene";
import { toSvg } from "@raftarium/scene/testing";
import { expect, test } from "vitest";
import {
  crashedAndPaused,
  healthy,
  isolated,
  partition,
  programs,
  slowLink,
  splitVote,
} from "../../support/fixtures/scenarios.ts";

const SIZE = { width: 960, height: 560 };
const MOTION = { expectedFlightUs: 240_000, marksMax: 240 };

function picture(observations: readonly Observation[], palette: Palette): string {
  const folding = createFold();
  for (const observation of observations) folding.apply(observation);
  const view = folding.snapshot();
  return toSvg(sceneOf(view, view.timeUs, SIZE, MOTION), palette);
}

const scenarios = {
  healthy: () => healthy(),
  "split-vote": splitVote,
  partition,
  isolated,
  "crashed-and-paused": crashedAndPaused,
  "slow-link": slowLink,
  programs,
  "nine-nodes": () => healthy({ nodeCount: 9, seed: 4 }),
};

for (const [name, scenario] of Object.entries(scenarios)) {
  test(`the scene ${name} matches its golden file`, async () => {
    const { observations } = scenario();
    await expect(picture(observations, DARK)).toMatchFileSnapshot(`scenes/${name}-dark.svg`);
  });
}

test("the light theme draws the same scene as the dark theme, in different colors", async () => {
  const { observations } = healthy();
  const light = picture(observations, LIGHT);
  await expect(light).toMatchFileSnapshot("scenes/healthy-light.svg");
  const withoutColors = (svg: string) => svg.replaceAll(/#[0-9a-f]{6}/g, "#");
  expect(withoutColors(light)).toBe(withoutColors(picture(observations, DARK)));
});
