/** Compares the replays of idle periods with the complete observations of the same runs. */
import { NO_LINK_FAULT, type ClusterAction, type TimedAction } from "@raftarium/faults";
import { createFeed, Story } from "@raftarium/narration";
import {
  AvailabilityRecorder,
  createFold,
  createTape,
  EMPTY_VIEW,
  leaderOf,
  type AvailabilityEvent,
  type ClusterView,
  type Observation,
} from "@raftarium/observer";
import { expect, test } from "vitest";
import { ALL_SWITCHES_ON } from "./link-switches.ts";
import type { SavedSession } from "./messages.ts";
import { PUT_REQUEST } from "./testing/observed-cluster.ts";
import { SessionDriver } from "./testing/session-driver.ts";

const SECOND_US = 1_000_000;
const END_US = 30 * SECOND_US;
const REAL_TIME = { speed: 1, frozen: false };

type ActionsBySecond = Readonly<Record<number, ClusterAction>>;

function listShown({ received }: SessionDriver): readonly Observation[] {
  return received
    .slice(received.findLastIndex(({ kind }) => kind === "begun"))
    .flatMap((message) => (message.kind === "observations" ? message.observations : []));
}

/** Replays a run, and returns all its observations and those that the web UI receives. */
function replay(actionsBySecond: ActionsBySecond) {
  const actions = Object.entries(actionsBySecond).map(([second, action]): TimedAction => ({
    atUs: Number(second) * SECOND_US,
    action,
  }));
  const driver = new SessionDriver();
  const all: Observation[] = [];
  driver.session.observeBranch = () => (each) => all.push({ ...each, virtualUs: each.timeUs });
  driver.begin({ seed: 5, nodeCount: 3, actions, ...ALL_SWITCHES_ON }, END_US, REAL_TIME);
  return { driver, all, shown: listShown(driver) };
}

function viewAt(observations: readonly Observation[], second: number): ClusterView {
  const fold = createFold();
  for (const each of observations) if (each.virtualUs! <= second * SECOND_US) fold.apply(each);
  return fold.snapshot();
}

/** Returns the seconds at which a view says that heartbeats are omitted. */
function listOmittedSeconds(observations: readonly Observation[]): readonly number[] {
  const seconds = Array.from({ length: END_US / SECOND_US }, (_, second) => second);
  const fold = createFold();
  const bySecond = Map.groupBy(observations, ({ virtualUs }) => Math.ceil(virtualUs! / SECOND_US));
  return seconds.filter((second) => {
    for (const each of bySecond.get(second) ?? []) fold.apply(each);
    return fold.glance().omitsHeartbeats;
  });
}

function withoutCounters(view: ClusterView): object {
  const nodes = view.nodes.map((node) => ({ ...node, lastSequence: 0 }));
  return { ...view, nodes, version: 0, receivedCount: 0, droppedCount: 0 };
}

/** Returns what the web UI derives from a run's observations. */
function summarize(observations: readonly Observation[]): object {
  const [fold, feed, story, tape] = [createFold(), createFeed(), new Story(), createTape()];
  const glance = (): ClusterView => fold.glance();
  const outages: AvailabilityEvent[] = [];
  const recorder = new AvailabilityRecorder(EMPTY_VIEW, (event) => outages.push(event));
  for (const observation of observations) {
    feed.take(observation, glance);
    story.take(observation, glance);
    tape.take(observation);
    fold.apply(observation);
    recorder.take(observation, glance);
  }
  return {
    feed: feed.lines(),
    story: story.linesAt(fold.snapshot()),
    tape: tape.model(),
    outages,
    view: withoutCounters(fold.snapshot()),
  };
}

const IDLE = replay({});
const LEADER_ID = leaderOf(IDLE.driver.view)!.nodeId;
const FOLLOWER_ID = (LEADER_ID % 3) + 1;
const LINK = { ...NO_LINK_FAULT, source: FOLLOWER_ID, target: LEADER_ID };
const HEARTBEAT = [...viewAt(IDLE.all, 15).messages.values()].find(({ end }) => end === null)!;
const SLOW_TIMING = {
  heartbeatMs: 5000,
  electionTimeoutMinMs: 12_000,
  electionTimeoutMaxMs: 13_000,
};

test.each<[string, ActionsBySecond, boolean]>([
  ["nothing", {}, true],
  ["a put", { 15: { kind: "request", request: PUT_REQUEST } }, true],
  ["a leader's crash", { 15: { kind: "crash", nodeId: LEADER_ID } }, true],
  ["a crashed follower", { 1: { kind: "crash", nodeId: FOLLOWER_ID } }, true],
  [
    "a held heartbeat",
    { 15: { kind: "step", step: { what: "hold", messageId: HEARTBEAT.id } } },
    true,
  ],
  ["rare heartbeats", { 1: { kind: "timing", timing: SLOW_TIMING } }, true],
  ["a delayed link", { 1: { kind: "link", link: { ...LINK, delayMs: 100 } } }, true],
  ["a very slow link", { 1: { kind: "link", link: { ...LINK, delayMs: 8000 } } }, false],
  ["a link that rarely loses", { 1: { kind: "link", link: { ...LINK, dropRate: 0.002 } } }, false],
  ["a cut link", { 1: { kind: "link", link: { ...LINK, cut: true } } }, false],
  ["a paused follower", { 1: { kind: "pause", nodeId: FOLLOWER_ID } }, false],
])("a replay of a run with %s keeps its story, outages and final view", (_, actions, omits) => {
  const { all, shown } = replay(actions);
  expect(shown.length < all.length).toBe(omits);
  expect(listOmittedSeconds(shown).filter((second) => second in actions)).toEqual([]);
  expect(summarize(shown)).toEqual(summarize(all));
});

test("a replay keeps three seconds around an event, and shows no timer or message elsewhere", () => {
  const { all, shown } = replay({ 15: { kind: "request", request: PUT_REQUEST } });
  const omitted = listOmittedSeconds(shown);
  expect(omitted).toEqual([4, 5, 6, 7, 8, 9, 19, 20, 21, 22, 23, 24]);
  for (const second of omitted) {
    const { nodes, messages } = viewAt(shown, second);
    expect(nodes.map(({ timer }) => timer)).toEqual([null, null, null]);
    expect([...messages.values()].filter(({ end }) => end === null)).toEqual([]);
  }
  for (const second of [12, 18])
    expect(withoutCounters(viewAt(shown, second))).toEqual(withoutCounters(viewAt(all, second)));
});

test("the timers return when an omission ends, even if the next heartbeat comes later", () => {
  const { all, shown } = replay({ 1: { kind: "timing", timing: SLOW_TIMING } });
  const timersOf = ({ nodes }: ClusterView) => nodes.map(({ timer }) => timer);
  const end = shown[shown.findLastIndex(({ body }) => body.kind === "heartbeats-omitted") + 1]!;
  const second = end.timeUs / SECOND_US;
  expect(timersOf(viewAt(shown, second))).toEqual(timersOf(viewAt(all, second)));
});

test("a reload, a rewind and a branch switch omit heartbeats, and playback does not", () => {
  const driver = new SessionDriver().begin({ seed: 5, nodeCount: 3, actions: [] }, 0, REAL_TIME);
  driver.wait(END_US / SECOND_US).send({ kind: "speed", speed: { frozen: true } });
  driver.send({ kind: "keep", id: 1 });
  expect(listOmittedSeconds(listShown(driver))).toEqual([]);
  const { answer: kept } = driver.response(1) as { answer: SavedSession };
  const { traceHash } = driver.moment();
  for (const message of [
    { kind: "restore", kept },
    { kind: "part", shownUs: driver.view.timeUs, speed: { speed: 1, frozen: true } },
    { kind: "go", futureId: 1 },
  ] as const) {
    expect(listOmittedSeconds(listShown(driver.send(message).wait(0.02)))).toContain(15);
    expect(driver.ready.traceHash).toBe(traceHash);
  }
});
