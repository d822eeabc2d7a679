/** Tests which marks the stage draws in bold while a simulated cluster runs. */
import { DEFAULT_TIMING, type ClusterAction } from "@raftarium/faults";
import { describeOutcome, muteOldMarks, nodeOutcomesOf } from "@raftarium/narration";
import { LIGHT, sceneOf } from "@raftarium/scene";
import { toSvg } from "@raftarium/scene/testing";
import { ObservedCluster, PUT_REQUEST } from "@raftarium/sim-cluster/testing";
import { expect, test } from "vitest";
import { createUiRecording } from "../state/recording.ts";

const SIZE = { width: 1011, height: 346 };
const MOTION = { expectedFlightUs: 0, marksMax: 0 };

/** Runs three nodes that node 1 leads. `draw` returns the page's marks at the present moment. */
function start() {
  const sim = new ObservedCluster(1, 3).run(1);
  const act = (action: ClusterAction): void => sim.cluster.act(action, () => {});
  const put = (value: string): void =>
    sim.cluster.ask({ ...PUT_REQUEST, value, requestId: value, nodeId: 1 }, () => {});
  act({ kind: "transfer-leadership", nodeId: 1 });
  sim.run(1);
  const draw = () => {
    const recording = createUiRecording();
    for (const observation of sim.observations) recording.append(observation);
    const view = recording.view();
    const outcomes = muteOldMarks(nodeOutcomesOf(view), view, recording);
    const scene = sceneOf(view, view.timeUs, SIZE, MOTION, outcomes);
    const elements = toSvg(scene, LIGHT).match(/<text class="outcome".*/g) ?? [];
    return {
      weights: elements.map((element) => /font-weight="(\d+)"/.exec(element)?.[1]).join(" "),
      lines: scene.stage.nodes
        .flatMap(({ caption = [] }) => caption)
        .map(({ text, x, y }) => ({ text, x, y })),
      descriptions: outcomes.map(describeOutcome),
    };
  };
  return { sim, act, put, draw };
}

test.each(["election", "write"])("the marks of a finished %s lose only their emphasis", (kind) => {
  const { sim, act, put, draw } = start();
  if (kind === "write") put("pear");
  else act({ kind: "transfer-leadership", nodeId: 2 });
  sim.run(0.25);
  const news = draw();
  expect(news.weights).toBe("600 600 600");
  // The commits of other keys are no news about these marks.
  act({ kind: "steady-writes", running: true });
  sim.run(0.5);
  expect(draw()).toMatchObject({ weights: "450 450 450", lines: news.lines });
  expect(draw().descriptions).toEqual(news.descriptions);
});

test("a pending write stays bold", () => {
  const { sim, act, put, draw } = start();
  act({ kind: "timing", timing: { ...DEFAULT_TIMING, preVote: false, checkQuorum: false } });
  for (const nodeId of [2, 3]) act({ kind: "crash", nodeId });
  put("pear");
  sim.run(2);
  expect(draw().weights).toBe("600");
});

test("a node that catches up is news, although the write is old", () => {
  const { sim, act, put, draw } = start();
  act({ kind: "crash", nodeId: 3 });
  put("pear");
  sim.run(1);
  expect(draw().weights).toBe("450 450 450");
  act({ kind: "restart", nodeId: 3 });
  sim.run(0.25);
  expect(draw().weights).toBe("450 450 600");
});

test("with seven nodes on a short laptop, the tally of a pending write names its value", () => {
  const sim = new ObservedCluster(1, 7).run(1);
  sim.act({ kind: "transfer-leadership", nodeId: 2 });
  sim.run(1).act({
    kind: "partition",
    groups: [
      [2, 3, 4],
      [1, 5, 6, 7],
    ],
  });
  sim.cluster.ask({ ...PUT_REQUEST, value: "plum", requestId: "page-1", nodeId: 2 }, () => {});
  const { view } = sim.run(0.05);
  const { caption } = sceneOf(view, view.timeUs, SIZE, MOTION).stage.nodes[1]!;
  expect(caption?.find(({ tally }) => tally?.has === 3)?.text).toBe("plum: needs 4");
});
