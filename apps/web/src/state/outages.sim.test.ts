/** Compares the sentences about outages with the states of the simulated nodes' own Raft cores. */
import { DEFAULT_TIMING, NO_LINK_FAULT, type ClusterAction } from "@raftarium/faults";
import {
  annotateOutage,
  clusterSummaryOf,
  describeOpenOutage,
  describeOutage,
  describeWriterWait,
  divideOutage,
  formatDuration,
  formatIncident,
  nodeOutcomesOf,
  spansToText,
  summarizePuts,
} from "@raftarium/narration";
import { leaderOf, measureOutage, type Observation, type Outage } from "@raftarium/observer";
import { createRecording } from "@raftarium/recording";
import { SimulatedCluster, type SavedSession } from "@raftarium/sim-cluster";
import { GroundTruth, SessionDriver, type RaftStatus } from "@raftarium/sim-cluster/testing";
import { describe, expect, test } from "vitest";
import { createUiRecording, type UiRecording } from "./recording.ts";

const IDS = [1, 2, 3, 4, 5];
const crash = (nodeId: number): ClusterAction => ({ kind: "crash", nodeId });
const pause = (nodeId: number): ClusterAction => ({ kind: "pause", nodeId });
const cutOff = (...side: number[]): ClusterAction => ({
  kind: "partition",
  groups: [side, IDS.filter((id) => !side.includes(id))],
});
const START_WRITER: ClusterAction = { kind: "steady-writes", running: true };

/** Five nodes, of which `leaderId` leads, with the page's recording and the cores' true states. */
class Run {
  readonly truth = new GroundTruth();
  readonly observations: Observation[] = [];
  readonly recording = createUiRecording();
  readonly cluster = new SimulatedCluster({
    seed: 3,
    nodeCount: IDS.length,
    sabotage: { createRaft: this.truth.createRaft },
    onObservation: (observation) => {
      this.observations.push(observation);
      this.recording.append(observation);
    },
  });
  readonly #setupCount: number;

  constructor(leaderId = 1, ...setup: ClusterAction[]) {
    this.wait(1000).act({ kind: "transfer-leadership", nodeId: leaderId }).wait(300);
    this.act(...setup).wait(500);
    expect(this.cluster.leaderId).toBe(leaderId);
    this.#setupCount = this.recording.availability.outages.length;
  }

  get outages(): readonly Outage[] {
    return this.recording.availability.outages.slice(this.#setupCount);
  }

  get sentences(): readonly string[] {
    const { availability } = this.recording;
    return this.outages.map((outage) =>
      spansToText(
        outage.end
          ? describeOutage(outage, availability)
          : describeOpenOutage(outage, this.recording.view(), availability, this.cluster.nowUs),
      ),
    );
  }

  act(...actions: ClusterAction[]): this {
    for (const action of actions) this.cluster.act(action);
    return this;
  }

  wait(ms: number): this {
    this.cluster.run(this.cluster.nowUs + ms * 1000);
    return this;
  }

  /** Returns the milliseconds until one of these cores campaigns, leads and commits in a new term. */
  timeFailover(nodeIds: readonly number[]): readonly number[] {
    const { statuses, committedTerms } = this.truth;
    const [startUs, oldTerm] = [this.cluster.nowUs, Math.max(...committedTerms.values())];
    const milestones: ((status: RaftStatus) => boolean)[] = [
      ({ role }) => role.endsWith("candidate"),
      ({ role, term }) => role === "leader" && term > oldTerm,
      ({ commitIndex }) => committedTerms.get(commitIndex)! > oldTerm,
    ];
    return milestones.map((isReached) => {
      this.cluster.run(startUs + 5e6, () => nodeIds.some((id) => isReached(statuses.get(id)!)));
      return Math.round((this.cluster.nowUs - startUs) / 1000);
    });
  }
}

const partEnds = (outage: Outage): readonly number[] =>
  divideOutage(outage).map(({ offsetMs, durationMs }) => offsetMs + durationMs);

const listObservations = ({ received }: SessionDriver): readonly Observation[] =>
  received.flatMap((each) => (each.kind === "observations" ? each.observations : []));

function record(
  observations: readonly Observation[],
  recording = createUiRecording(),
): UiRecording {
  for (const observation of observations) recording.append(observation);
  return recording;
}

describe("an outage's sentence", () => {
  const sites: ClusterAction = { kind: "sites", groups: [[1, 2], [3, 4], [5]], roundTripMs: 30 };
  test.each<[cause: string, faults: ClusterAction[], majority: number[], setup: ClusterAction[]]>([
    ["node 1 crashed", [crash(1)], IDS, []],
    ["node 1 was paused", [pause(1)], IDS, []],
    ["node 1 was cut off", [cutOff(1, 2)], [3, 4, 5], []],
    ["node 1 began to hand over", [{ kind: "transfer-leadership", nodeId: 4 }], IDS, []],
    ["node 1 began to hand over", [{ kind: "stop", nodeId: 1 }], IDS, []],
    ["site A crashed", [crash(1), crash(2)], IDS, [sites]],
    ["site A crashed", [crash(2), crash(1)], IDS, [sites]],
    ["site A was cut off", [cutOff(1, 2)], [3, 4, 5], [sites]],
  ])("has the cores' own times when %s", (cause, faults, majority, setup) => {
    const run = new Run(1, ...setup).act(...faults);
    const timesMs = run.timeFailover(majority);
    // The return of the old leader must not count as another outage.
    run.wait(200).act({ kind: "heal" }, { kind: "resume", nodeId: 1 }).wait(800);
    expect(run.sentences).toEqual([`Writes stopped for ${timesMs[2]} ms when ${cause}.`]);
    expect(partEnds(run.outages[0]!)).toEqual(timesMs);
  });

  test("is exact while busy nodes batch their reports, but has no figure for older nodes", () => {
    const run = new Run(1, { kind: "load", requestsPerSecond: 100 });
    run.cluster.setBatching(true);
    const timesMs = run.act(crash(1)).timeFailover(IDS);
    run.wait(200).cluster.flushBatched();
    expect(partEnds(run.outages[0]!)).toEqual(timesMs);
    const older = JSON.stringify(run.observations).replaceAll(',"isFirstOfTerm":true', "");
    const { outages } = record(JSON.parse(older) as Observation[]).availability;
    expect(outages.at(-1)).toMatchObject({ uncertainty: "busy" });
  });

  test("does not appear for faults of a minority of followers", () => {
    const run = new Run().act(crash(2), pause(3)).wait(1000);
    run.act({ kind: "resume", nodeId: 3 }, cutOff(4)).wait(1000).act({ kind: "heal" }).wait(500);
    expect(run.sentences).toEqual([]);
    run.act({ kind: "restart", nodeId: 2 }).wait(100).act(cutOff(2, 3)).wait(100);
    run.act({ kind: "link", link: { ...NO_LINK_FAULT, source: 4, target: 5, cut: true } });
    expect(run.recording.availability.faults.slice(-5).map(formatIncident)).toEqual([
      "node 2 crashed",
      "node 3 was paused",
      "node 4 was cut off",
      "nodes 2 and 3 were cut off",
      "links became faulty",
    ]);
  });

  test("says why an outage lasts, and then separates the wait for a majority", () => {
    const run = new Run().act(crash(2), crash(3), crash(4)).wait(2100);
    expect(run.sentences).toEqual(["Writes have been stopped for 2.1 s: no majority is running."]);
    run.act(cutOff(2), { kind: "restart", nodeId: 2 }).wait(900);
    expect(run.sentences[0]).toContain("for 3.0 s: no node reaches a majority.");
    const [, , commitMs] = run.act({ kind: "heal" }).timeFailover(IDS);
    const parts = divideOutage(run.outages[0]!);
    expect(parts.map(({ kind }) => kind)).toEqual(["majority", "timer", "election", "commit"]);
    expect([parts[0]!.durationMs, partEnds(run.outages[0]!)[3]]).toEqual([3000, 3000 + commitMs!]);
  });

  test("ends without an election if the leader returns in time", () => {
    const run = new Run().act(pause(1)).wait(120).act({ kind: "resume", nodeId: 1 }).wait(800);
    expect(run.sentences).toEqual(["Writes stopped for 120 ms when node 1 was paused."]);
    expect(annotateOutage(run.outages[0]!)).toBe("Node 1 remained the leader.");
  });

  test("has no figure if a crash leaves no majority with free disk space", () => {
    const fill = (full: boolean): ClusterAction => ({
      kind: "disk",
      nodeId: 2,
      disk: { delayMs: 0, fail: false, full },
    });
    const run = new Run(1, crash(3), fill(true)).act(crash(4)).wait(100);
    expect(run.sentences).toEqual(["Writes are stopped: no majority has free disk space."]);
    run.act(fill(false));
    expect(run.sentences).toEqual(["Writes stopped when node 4 crashed, and have resumed."]);
  });

  test("has no figure if message loss stalled the leader before it was replaced", () => {
    const lossy = { ...NO_LINK_FAULT, source: 1, dropRate: 0.99 };
    const links = IDS.slice(1).map((target) => ({ ...lossy, target }));
    expect(new Run().act({ kind: "links", links }).wait(2000).sentences).toEqual([
      "Writes stopped when node 1 lost its leadership, and have resumed.",
    ]);
  });
});

describe("the steady writer", () => {
  test.each([
    [1, "to node 1"],
    [3, "through node 1 to node 3"],
  ])("waits for its timeout if leader %i is paused", (leaderId, route) => {
    const run = new Run(leaderId, START_WRITER).act(pause(leaderId)).wait(3000);
    const { availability } = run.recording;
    expect(availability.puts.filter(({ outcome }) => outcome !== "ok")).toMatchObject([
      { outcome: "unknown", durationMs: expect.closeTo(2000) as number, endpointId: 1 },
    ]);
    expect(describeWriterWait(run.outages[0]!, availability, Infinity)).toMatch(
      new RegExp(`^The writer waited 2\\.\\d s, because its put had gone ${route} and timed out`),
    );
  });

  test("is said to have timed out at a paused follower, although there was no outage", () => {
    const run = new Run(3, START_WRITER).act(pause(1)).wait(2500);
    expect(run.outages).toEqual([]);
    expect(summarizePuts(run.recording.availability.puts)).toMatch(
      /^● \d+ committed \(median \d+ ms, longest \d+ ms\), ○ 1 timed out at node 1$/,
    );
  });

  test("is not said to have waited for an outage that preceded its start", () => {
    const run = new Run().act(crash(1)).wait(1500).act(START_WRITER).wait(500);
    expect(describeWriterWait(run.outages[0]!, run.recording.availability, Infinity)).toBeNull();
  });

  test("sends ten puts a second until it stops, and leaves no request, client or caption", () => {
    const run = new Run(3, START_WRITER, START_WRITER).wait(490);
    run.act({ kind: "steady-writes", running: false }).wait(500);
    const { term } = run.truth.statuses.get(3)!;
    expect(run.recording.availability.puts).toMatchObject(
      Array.from({ length: 10 }, () => ({ outcome: "ok", term })),
    );
    expect(run.truth.entriesContaining("_steady")).toHaveLength(10);
    const view = run.recording.view();
    expect([view.requests.size, view.omittedRequestCount, view.clients]).toEqual([0, 0, undefined]);
    expect(nodeOutcomesOf(view).filter(({ row }) => row !== undefined)).toEqual([]);
  });
});

test("a crash of the first leader is an outage, even before that leader's first commit", () => {
  const recording = createUiRecording();
  const cluster = new SimulatedCluster({
    seed: 1,
    nodeCount: 3,
    onObservation: (each) => recording.append(each),
  });
  cluster.run(5e6, () => cluster.leaderId !== null);
  const { leaderId, nowUs } = cluster;
  cluster.act(crash(leaderId!));
  cluster.run(nowUs + 1e6);
  expect(recording.availability.outages).toMatchObject([
    { leaderId, start: { atUs: nowUs }, end: { term: 2 } },
  ]);
});

test("the summaries of chunks give the same outages and puts as the observations", async () => {
  const run = new Run(1, START_WRITER).act(crash(1)).wait(1000);
  run.act(cutOff(run.cluster.leaderId!)).wait(1000);
  const stored = createRecording({ chunkSize: 37 });
  for (const observation of run.observations) stored.append(observation);
  const reloaded = createUiRecording(null, { chunks: await stored.packed(), start: stored.view() });
  expect(run.outages.map(measureOutage)).toEqual([expect.any(Number), expect.any(Number)]);
  expect(reloaded.availability).toEqual(run.recording.availability);
});

test("freezes, steps, changes of speed and a reload do not change a simulated outage", () => {
  const measure = (driver: SessionDriver) =>
    record(listObservations(driver)).availability.outages.map(measureOutage);
  const driver = new SessionDriver().begin({ seed: 5, nodeCount: 5, actions: [] }, 1e6).wait(1);
  driver.send({ kind: "act", id: 1, action: crash(leaderOf(driver.view)!.nodeId) }).wait(2);
  driver.send({ kind: "speed", speed: { speed: 0.5, frozen: false } }).wait(0.1);
  driver.send({ kind: "speed", speed: { speed: 0.5, frozen: true } }).wait(5);
  driver.send({ kind: "act", id: 2, action: { kind: "step", step: { what: "next" } } }).wait(1);
  driver.send({ kind: "speed", speed: { speed: 0.5, frozen: false } }).wait(2);
  const { answer } = driver.send({ kind: "keep", id: 3 }).response(3) as { answer: SavedSession };
  const { run, atUs } = driver.moment();
  const [realTimeMs] = measure(new SessionDriver().begin(run, atUs));
  const expected: unknown = [expect.closeTo(realTimeMs!, 0)];
  expect(measure(driver)).toEqual(expected);
  const restored = new SessionDriver().send({ kind: "restore", kept: answer }).wait(0.1);
  expect(measure(restored)).toEqual(expected);
});

test.each([
  [[], /^Writes stopped for \d+ ms \(\d\.\d s at 0\.1×\) when/],
  [[{ speed: 0.2, frozen: false }], /^Writes stopped for \d+ ms when/],
  [[true, false].map((frozen) => ({ speed: 0.1, frozen })), /^Writes stopped for \d+ ms when/],
])(
  "an outage's sentence adds the viewer's wait only at a steady speed: %j",
  (changes, expected) => {
    const driver = new SessionDriver();
    driver.begin({ seed: 5, nodeCount: 3, actions: [] }, "leader", { speed: 0.1, frozen: false });
    driver.wait(2).send({ kind: "act", id: 1, action: crash(leaderOf(driver.view)!.nodeId) });
    for (const speed of changes) driver.wait(1).send({ kind: "speed", speed });
    // A change after the outage has no effect on it.
    driver.wait(9).send({ kind: "speed", speed: { speed: 1, frozen: false } });
    const { availability } = record(listObservations(driver.wait(0.1)));
    expect(spansToText(describeOutage(availability.outages[0]!, availability))).toMatch(expected);
  },
);

test("an outage keeps its own hop delay after the settings have changed", () => {
  const sites: ClusterAction = { kind: "sites", groups: [[1, 2], [3, 4], [5]], roundTripMs: 30 };
  const run = new Run().act(crash(1)).wait(2000).act(sites).wait(500);
  run.act(crash(run.cluster.leaderId!)).wait(2000);
  const shown = run.observations.map((each) => ({ ...each, virtualUs: each.timeUs }));
  expect(
    record(shown)
      .availability.outages.slice(-2)
      .map(({ hopMs }) => hopMs),
  ).toEqual([15, 0]);
});

describe("repeated outages", () => {
  const headlineOf = ({ recording }: Pick<Run, "recording">): string =>
    spansToText(clusterSummaryOf(recording.view(), recording.availability));
  const formatSum = (outages: readonly Outage[]): string =>
    formatDuration(outages.reduce((sum, outage) => sum + measureOutage(outage)!, 0));

  test("a node that lacks a link to the leader makes the cluster flap, and is named as the origin", () => {
    const timing = { ...DEFAULT_TIMING, preVote: false, checkQuorum: false };
    const recording = createUiRecording();
    const cluster = new SimulatedCluster({
      seed: 3,
      nodeCount: 3,
      onObservation: (each) => void recording.append(each),
    });
    const wait = (ms: number) => cluster.run(cluster.nowUs + ms * 1000);
    wait(1000);
    const [leaderId, cutId, relayId] = [0, 1, 2].map(
      (at) => 1 + ((cluster.leaderId! + at - 1) % 3),
    );
    cluster.act({ kind: "timing", timing });
    // The flapping would end if the node with both links won an election.
    cluster.act({ kind: "clock", nodeId: relayId!, clock: { rate: 0.25 } });
    const link = { ...NO_LINK_FAULT, cut: true };
    const links = [
      { ...link, source: leaderId!, target: cutId! },
      { ...link, source: cutId!, target: leaderId! },
    ];
    cluster.act({ kind: "links", links });
    const ended = () => recording.availability.outages.filter(({ end }) => end !== undefined);
    for (let tenth = 0; tenth < 100 && ended().length < 3; tenth += 1) wait(100);
    expect(headlineOf({ recording })).toContain(
      `The cluster has been flapping: 3 outages, ${formatSum(ended())} in total.`,
    );
    expect(
      recording.story.linesAt(recording.view()).map(({ title }) => spansToText(title)),
    ).toContain(
      `Node ${leaderId} stepped down: node ${cutId} started term 2, and node ${relayId} passed it on`,
    );
    cluster.act({ kind: "heal" });
    wait(8000);
    expect(headlineOf({ recording })).not.toContain("outages");
  });

  test("leaders that fall before they commit are flapping, although they make only one outage", () => {
    const run = new Run().wait(11_000);
    const links = IDS.flatMap((source) =>
      IDS.filter((target) => target !== source).map((target) => ({
        ...NO_LINK_FAULT,
        delayMs: 500,
        source,
        target,
      })),
    );
    const countVictories = () =>
      run.observations.filter(({ body }) => body.kind === "role-changed" && body.role === "leader")
        .length;
    const before = countVictories();
    run.act({ kind: "links", links });
    for (let tenth = 0; tenth < 1200 && countVictories() < before + 3; tenth += 1) run.wait(100);
    expect(run.outages.map(({ end }) => end)).toEqual([undefined]);
    expect(headlineOf(run)).toContain(
      "The cluster has been flapping: 2 leaders fell before committing a write.",
    );
    expect(headlineOf(run.act({ kind: "heal" }).wait(15_000))).not.toContain("flapping");
  });

  test("leaders that the user crashes before they commit are not flapping", () => {
    const run = new Run().wait(11_000).act(crash(1));
    for (let count = 0; count < 3; count += 1) {
      const { cluster } = run;
      cluster.run(cluster.nowUs + 5e6, () => cluster.leaderId !== null);
      const nodeId = cluster.leaderId!;
      run.act(crash(nodeId), { kind: "restart", nodeId });
    }
    expect(run.wait(3000).outages).toHaveLength(1);
    expect(headlineOf(run)).not.toContain("flapping");
  });

  test("planned transfers start no series, and three crashes are summed but not called flapping", () => {
    const run = new Run().wait(7000);
    for (const nodeId of [2, 3, 4]) run.act({ kind: "transfer-leadership", nodeId }).wait(300);
    for (let count = 0; count < 3; count += 1) {
      expect(headlineOf(run)).not.toContain("outages");
      const nodeId = run.cluster.leaderId!;
      run.act(crash(nodeId)).wait(2000).act({ kind: "restart", nodeId }).wait(500);
    }
    expect(headlineOf(run)).toContain(
      `Writes have stopped repeatedly: 6 outages, ${formatSum(run.outages)} in total. Writes succeed`,
    );
  });
});
