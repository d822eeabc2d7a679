/** Compares what a frozen session shows at each step with what happens in its cluster. */
import { NO_DISK_FAULT, sitesAction, type ClusterAction } from "@raftarium/faults";
import {
  messageKey,
  pendingEventsOf,
  pendingStepsOf,
  type Observation,
  type NodeView,
} from "@raftarium/observer";
import { expect, test } from "vitest";
import { PUT_REQUEST } from "./testing/observed-cluster.ts";
import { SessionDriver } from "./testing/session-driver.ts";

const REAL_TIME = { speed: 1, frozen: false };

const load = (requestsPerSecond: number): ClusterAction => ({ kind: "load", requestsPerSecond });
const slowDisk = (nodeId: number): ClusterAction => ({
  kind: "disk",
  nodeId,
  disk: { ...NO_DISK_FAULT, delayMs: 100 },
});

const listDeliveries = (observations: readonly Observation[]): string[] =>
  observations.flatMap(({ body }) => (body.kind === "message-received" ? messageKey(body.id) : []));

const describeLog = (node: Pick<NodeView, "lastIndex" | "durableIndex" | "commitIndex">): string =>
  `last ${node.lastIndex}, durable ${node.durableIndex}, committed ${node.commitIndex}`;

/** Runs a cluster in real time after the given actions, and then freezes it. */
function freezeAfter(nodeCount: number, actions: readonly ClusterAction[]) {
  const driver = new SessionDriver();
  const unsampled: Observation[] = [];
  driver.session.observeBranch = () => (observation) => void unsampled.push(observation);
  driver.begin({ seed: 42, nodeCount, actions: [] }, "leader", REAL_TIME);
  const act = (action: ClusterAction) => driver.send({ kind: "act", id: 1, action });
  for (const action of actions) act(action).wait(0.5);
  driver.wait(0.5).send({ kind: "speed", speed: { ...REAL_TIME, frozen: true } });

  /** Presses Step, and checks the shown deliveries and logs. */
  function step(): void {
    const [next = []] = pendingStepsOf(driver.view, true);
    const listed = next.flatMap((due) => (due.kind === "message" ? due.flight.key : []));
    const dueUs = driver.session.cluster!.nowUs + next[0]!.leftUs!;
    unsampled.length = 0;
    driver.received.length = 0;
    act({ kind: "step", step: { what: "next" } }).wait(0.1);
    const shown = driver.received.flatMap((each) =>
      each.kind === "observations" ? each.observations : [],
    );
    const deliveries = listDeliveries(unsampled);
    expect(listDeliveries(shown)).toEqual(deliveries);
    // Step stops early if an earlier event arises, such as a write of the background load.
    const hasRun = driver.session.cluster!.nowUs >= dueUs;
    expect(deliveries.toSorted()).toEqual(hasRun ? listed.toSorted() : []);
    const shownLogs = driver.view.nodes.map(describeLog);
    const states = driver.session.cluster!.present();
    expect(shownLogs).toEqual(
      states.map(({ body }) => body.kind === "node-view" && describeLog(body.view)),
    );
  }
  return { driver, act, step };
}

test.each([
  ["nine idle nodes", 9, []],
  ["10 writes a second", 5, [load(10)]],
  ["100 writes a second", 5, [load(100)]],
  ["2,000 writes a second", 3, [load(2000)]],
  ["slow disks", 3, [slowDisk(1), slowDisk(2), slowDisk(3)]],
  [
    "two sites and a slow disk",
    5,
    [sitesAction([1, 2, 3, 4, 5], [3, 2], 80), slowDisk(5), load(10)],
  ],
])(
  "with %s, Step delivers exactly the messages of the first group and shows their effects",
  (_, count, actions) => {
    const { driver, act, step } = freezeAfter(count, actions);
    act({ kind: "request", request: PUT_REQUEST });
    for (let press = 0; press < 150; press += 1) step();
    expect(driver.view.requests.get("put")?.outcome).toBe("ok");
  },
);

test("Step runs the first row, including delayed writes and forwarded requests", () => {
  const nodeIds = [1, 2, 3];
  const faults = [sitesAction(nodeIds, [1, 1, 1], 80), ...nodeIds.map(slowDisk)];
  const { driver, act, step } = freezeAfter(3, faults);
  const cluster = driver.session.cluster!;
  const nodeId = nodeIds.find((id) => id !== cluster.leaderId)!;
  act({ kind: "request", request: { ...PUT_REQUEST, nodeId } }).wait(0.1);
  const kinds: string[] = [];
  while (driver.view.requests.get("put")?.outcome !== "ok") {
    const [first, second] = pendingEventsOf(driver.view);
    const fromUs = cluster.nowUs;
    step();
    expect(cluster.nowUs - fromUs).toBeGreaterThanOrEqual(first!.leftUs!);
    expect(cluster.nowUs - fromUs).toBeLessThan(Math.max(second!.leftUs!, first!.leftUs! + 1));
    if (first!.kind !== "message" && first!.kind !== "timer") kinds.push(first!.kind);
  }
  expect(kinds).toEqual(["request", "write", "write", "write", "response"]);
});

test("an InstallSnapshot is listed before Step delivers it, whenever its receiver restarts", () => {
  for (let laterMs = 0; laterMs < 50; laterMs += 10) {
    const { driver, act, step } = freezeAfter(3, [
      { kind: "crash", nodeId: 3 },
      load(5000),
      load(0),
    ]);
    const cluster = driver.session.cluster!;
    cluster.run(cluster.nowUs + laterMs * 1000);
    act({ kind: "restart", nodeId: 3 });
    for (let press = 0; press < 30; press += 1) step();
    expect(driver.view.nodes[2]!.snapshotIndex).toBeGreaterThan(0);
  }
});
