/** Tests for the timeline and the cluster clock estimate. */
import { nodeById, type Observation } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { createClusterClock } from "./clock.ts";
import { createUiRecording } from "./recording.ts";
import { createTimeline } from "./timeline.ts";

/** Returns an observation in which node 1 commits `commitIndex` at cluster time `timeMs`. */
function commit(commitIndex: number, timeMs: number): Observation {
  return {
    nodeId: 1,
    incarnation: 1,
    sequence: commitIndex,
    timeUs: timeMs * 1000,
    body: { kind: "commit-advanced", commitIndex },
  };
}

function shownCommitIndex(timeline: ReturnType<typeof createTimeline>, atMs: number): number {
  return nodeById(timeline.frame(atMs).view, 1)?.commitIndex ?? 0;
}

describe("timeline", () => {
  test("an observation is applied immediately, while the animation time lags slightly", () => {
    const timeline = createTimeline();
    timeline.push([commit(1, 5000), commit(2, 5050)], 1000);
    expect(shownCommitIndex(timeline, 1000)).toBe(2);
    expect(timeline.frame(1000).timeUs).toBe(5_030_000);
    expect(timeline.frame(1100).timeUs).toBe(5_130_000);
  });

  test("a fast-forward requests no frame until it ends, and does not hold up a past moment", () => {
    const timeline = createTimeline();
    let inputs = 0;
    timeline.onInput(() => (inputs += 1));
    timeline.push([commit(1, 5000), commit(2, 5050)], 1000, true);
    expect([inputs, timeline.isFastForwarding()]).toEqual([0, true]);
    timeline.push([commit(3, 5100)], 1000);
    expect([inputs, timeline.isFastForwarding()]).toEqual([1, false]);
    timeline.push([commit(4, 5150)], 1000, true);
    timeline.seek(5_050_000);
    expect(timeline.isFastForwarding()).toBe(false);
  });

  test("timeline subscribers are notified at most about ten times per second", () => {
    const timeline = createTimeline();
    let notifications = 0;
    timeline.subscribe(() => {
      notifications += 1;
    });
    for (let ms = 0; ms < 1000; ms += 5) {
      timeline.push([commit(ms / 5 + 1, 5000 + ms)], ms);
      timeline.frame(ms);
    }
    expect(notifications).toBeGreaterThan(5);
    expect(notifications).toBeLessThanOrEqual(11);
  });

  test("the subscribers of an unattended page are notified once per second", () => {
    const timeline = createTimeline();
    let notifications = 0;
    timeline.subscribe(() => void (notifications += 1));
    timeline.push([commit(1, 5000)], 0);
    for (let ms = 0; ms < 3000; ms += 50) timeline.frame(ms, true);
    expect(notifications).toBe(3);
  });

  test("the timeline reports busy under load and clears the flag when the load ends", () => {
    const timeline = createTimeline();
    const notifications: boolean[] = [];
    timeline.subscribe(() => void notifications.push(timeline.getState().busy));
    for (let ms = 0; ms < 1000; ms += 5) {
      timeline.push([commit(ms / 5 + 1, 5000 + ms)], ms);
      timeline.frame(ms);
    }
    // The initial state does not count as load.
    expect(notifications[0]).toBe(false);
    expect(notifications.slice(2)).not.toContain(false);
    for (let ms = 1100; ms < 2500; ms += 100) timeline.frame(ms);
    expect(notifications.at(-1)).toBe(false);
  });

  test("a sustained ten writes per second count as load, but a single small burst does not", () => {
    const timeline = createTimeline();
    const busyAfter = (commits: readonly (readonly [ms: number, commitIndex: number])[]) =>
      commits.map(([ms, commitIndex]) => {
        timeline.push([commit(commitIndex, 5000 + ms)], ms);
        timeline.frame(ms + 50);
        return timeline.getState().busy;
      });
    busyAfter([[0, 1]]);
    const atOnce = busyAfter([
      [2000, 9],
      [2700, 10],
      [3400, 11],
    ]);
    expect(atOnce).toEqual([false, false, false]);
    const steady = Array.from({ length: 20 }, (_, at) => [5000 + at * 100, 12 + at] as const);
    expect(busyAfter(steady).slice(12)).not.toContain(false);
    expect(busyAfter([[9000, 33]])).toEqual([true]);
    expect(busyAfter([[9700, 34]])).toEqual([false]);
  });

  test("the timeline clock stops after the fade-out while the cluster is frozen", () => {
    const timeline = createTimeline();
    const frozen = { kind: "speed-changed", speed: 1, frozen: true } as const;
    timeline.push([{ ...commit(1, 5000), nodeId: 0, body: frozen }], 1000);
    expect(timeline.frame(1500).timeUs).toBe(5_480_000);
    const { timeUs } = timeline.frame(5000);
    expect(timeline.frame(60_000).timeUs).toBe(timeUs);
    const thawed = { ...commit(2, 65_000), nodeId: 0, body: { ...frozen, frozen: false } };
    timeline.push([thawed], 61_000);
    expect(timeline.frame(62_000).timeUs).toBe(65_980_000);
  });

  test("new observations trigger no redraw while a past moment is displayed", () => {
    const timeline = createTimeline();
    let inputs = 0;
    timeline.push([commit(1, 5000)], 1000);
    timeline.onInput(() => (inputs += 1));
    timeline.push([commit(2, 6000)], 2000);
    expect(inputs).toBe(1);
    timeline.seek(5_500_000);
    expect(inputs).toBe(2);
    timeline.push([commit(3, 7000)], 3000);
    timeline.frame(4000);
    expect(inputs).toBe(2);
    timeline.goLive();
    expect(inputs).toBe(3);
  });

  test("a past moment stays paused while the timeline keeps recording the present", () => {
    const timeline = createTimeline();
    timeline.push([commit(1, 5000), commit(2, 6000)], 2000);
    timeline.frame(3000);
    timeline.seek(5_500_000);
    expect(shownCommitIndex(timeline, 3200)).toBe(1);
    expect(timeline.getState().live).toBe(false);
    timeline.push([commit(3, 7000)], 3000);
    expect(shownCommitIndex(timeline, 4000)).toBe(1);
    expect(timeline.recording().view().version).toBe(3);
    timeline.goLive();
    expect(shownCommitIndex(timeline, 4200)).toBe(3);
  });

  test("the timeline clock advances without observations until the stream ends", () => {
    const timeline = createTimeline();
    timeline.push([commit(1, 5000)], 1000);
    timeline.frame(1100);
    const nowMs = () => timeline.getState().nowUs / 1000;
    let notifications = 0;
    timeline.subscribe(() => {
      notifications += 1;
    });
    for (let atMs = 1116; atMs <= 8100; atMs += 16) timeline.frame(atMs);
    // The timeline's time lags slightly behind the cluster's, and listeners are notified of it
    // twice per second.
    expect(nowMs()).toBeGreaterThan(11_400);
    expect(nowMs()).toBeLessThanOrEqual(12_100);
    expect(notifications).toBeLessThan(15);
    // Seeking works for a moment without observations, too.
    timeline.seek(9_000_000);
    expect(timeline.getState().seekUs).toBe(9_000_000);
    timeline.goLive();

    timeline.push([commit(2, 12_100)], 8100);
    timeline.end();
    expect(shownCommitIndex(timeline, 8100)).toBe(2);
    timeline.frame(20_000);
    expect(nowMs()).toBe(12_100);
    timeline.push([commit(3, 24_000)], 20_000);
    timeline.frame(21_000);
    expect(nowMs()).toBeGreaterThan(24_000);
  });

  test("a new stream replaces the previous recording", () => {
    const timeline = createTimeline();
    timeline.push([commit(7, 5000)], 1000);
    expect(shownCommitIndex(timeline, 2000)).toBe(7);
    timeline.begin([commit(1, 100)], 4000, null);
    expect(shownCommitIndex(timeline, 4200)).toBe(1);
    expect(timeline.since(0)).toBeNull();
  });

  /**
   * Returns a timeline whose event stream has just reconnected. Before the disconnect, the cluster
   * run had started at 1 s and the user had rewound to 3.5 s. `begunUs` is the run's start time
   * according to the new stream.
   */
  function reconnected(begunUs: number) {
    const timeline = createTimeline();
    timeline.begin([commit(1, 3000)], 1000, 1_000_000);
    timeline.push([commit(2, 4000)], 2000);
    timeline.skipHistory();
    timeline.seek(3_500_000);
    timeline.end();
    timeline.begin([commit(5, 9000)], 7000, begunUs);
    return timeline;
  }

  test("a displayed past moment stays on screen when the stream reconnects", () => {
    const timeline = reconnected(1_000_000);
    expect(shownCommitIndex(timeline, 7100)).toBe(1);
    const past = createUiRecording(1_000_000);
    for (const entry of [commit(1, 3000), commit(2, 4000), commit(5, 9000)]) past.append(entry);
    timeline.join(past, 0);
    timeline.skipHistory();
    expect(timeline.getState().seekUs).toBe(3_500_000);
    expect(shownCommitIndex(timeline, 7200)).toBe(1);
    timeline.seek(4_500_000);
    expect(shownCommitIndex(timeline, 7300)).toBe(2);
  });

  test("the timeline goes live after a reconnect if the history is unavailable or the run has changed", () => {
    const forgotten = reconnected(1_000_000);
    forgotten.skipHistory();
    const another = reconnected(8_000_000);
    for (const timeline of [forgotten, another]) {
      expect(timeline.getState().live).toBe(true);
      expect(shownCommitIndex(timeline, 7100)).toBe(5);
    }
  });

  test("the loaded history is joined to the live stream without gaps or duplicates and can be displayed", () => {
    const timeline = createTimeline();
    // The live stream starts with the current state, which is where the history ends, and then
    // delivers later observations.
    timeline.begin([commit(3, 5000)], 1000, 1_000_000);
    timeline.push([commit(4, 5100), commit(5, 5200)], 1200);
    timeline.frame(2000);
    expect(timeline.since(0)?.map(({ sequence }) => sequence)).toEqual([4, 5]);

    const past = createUiRecording(1_000_000);
    for (const entry of [commit(1, 2000), commit(2, 3000), commit(3, 4000)]) past.append(entry);
    past.append(commit(4, 5100));
    timeline.push([commit(6, 5300)], 2000);
    timeline.frame(3000);
    timeline.join(past, 1);

    expect(timeline.since(0)).toBeNull();
    expect(shownCommitIndex(timeline, 3000)).toBe(6);
    const view = timeline.recording().view();
    expect({ version: view.version, lostCount: view.lostCount }).toEqual({
      version: 6,
      lostCount: 0,
    });
    expect(timeline.recording().startUs()).toBe(1_000_000);
    timeline.seek(3_500_000);
    expect(shownCommitIndex(timeline, 3100)).toBe(2);
  });

  test("the timeline stops waiting for the history when too many observations are buffered", () => {
    const timeline = createTimeline();
    timeline.begin([], 0, 1);
    const many = Array.from({ length: 60_000 }, (_, at) => commit(at + 1, 5000));
    timeline.push(many, 0);
    timeline.frame(1000);
    expect(timeline.since(0)).toBeNull();
  });
});

describe("cluster clock", () => {
  test("the cluster clock follows the observation with the lowest latency", () => {
    const clock = createClusterClock();
    clock.observe(10_000_000, 500);
    clock.observe(10_100_000, 650);
    expect(clock.nowUs(700)).toBe(10_200_000);
  });

  test("the cluster clock discards its offset after a long system sleep", () => {
    const clock = createClusterClock();
    clock.observe(10_000_000, 0);
    // The local clock advanced during the sleep, but the cluster's clock did not.
    for (let ms = 60_000; ms < 80_000; ms += 1000)
      clock.observe(11_000_000 + (ms - 60_000) * 1000, ms);
    expect(clock.nowUs(80_000)).toBe(31_000_000);
  });

  test("the cluster clock returns 0 before the first observation", () => {
    expect(createClusterClock().nowUs(1000)).toBe(0);
  });
});
