/**
 * Golden tests of the space-time diagram's SVG output. See scenes.test.ts for how to update them.
 */
import { EMPTY_VIEW } from "@raftarium/observer";
import { DARK, LIGHT, svgOf, type Palette } from "@raftarium/scene";
import { MESSAGE_FAMILIES, createSegmentBuilder, diagramOf, drawDiagram } from "@raftarium/scene/time";
import { expect, test } from "vitest";
import type { Scene } from "../../support/fixtures/scene.ts";
import { crashedAndPaused, partition, splitVote } from "../../support/fixtures/scenarios.ts";

const SIZE = { width: 960, height: 240 };

function picture({ observations }: Scene, seconds: number, palette: Palette): string {
  const segment = createSegmentBuilder(EMPTY_VIEW);
  for (const observation of observations) segment.take(observation);
  const nowUs = segment.toUs;
  const diagram = diagramOf({
    segments: [segment],
    bands: [],
    window: { fromUs: nowUs - seconds * 1_000_000, toUs: nowUs + 200_000 },
    nowUs,
    size: SIZE,
    nodeIds: [1, 2, 3, 4, 5],
    families: new Set(MESSAGE_FAMILIES.filter((family) => family !== "heartbeats")),
    nodeId: null,
    isFound: null,
  });
  return svgOf(SIZE, palette, (pen) => drawDiagram(pen, diagram, palette));
}

const scenarios = {
  "split-vote": () => picture(splitVote(), 3, DARK),
  "crashed-and-paused": () => picture(crashedAndPaused(), 5, LIGHT),
  partition: () => picture(partition(), 16, DARK),
};

for (const [name, draw] of Object.entries(scenarios)) {
  test(`the space-time diagram of ${name} matches its golden file`, async () => {
    await expect(draw()).toMatchFileSnapshot(`diagrams/${name}.svg`);
  });
}
