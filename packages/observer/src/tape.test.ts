/** Tests `Tape`, which builds the timeline of a run's leaders, writes and crashes. */
import { expect, describe, test } from "vitest";
import { createTape, joinTapes, type TapeModel } from "./tape.ts";
import { createFold, type Observation } from "./index.ts";
import * as fixtures from "./testing/index.ts";

const killed = (nodeId: number): fixtures.ObservationSpec => [nodeId, fixtures.killed];
const leads = (nodeId: number, term: number): fixtures.ObservationSpec => [
  nodeId,
  fixtures.role("leader", term, { leaderId: nodeId }),
];
const follows = (nodeId: number, term: number): fixtures.ObservationSpec => [
  nodeId,
  fixtures.role("follower", term),
];
const commits = (nodeId: number, index: number): fixtures.ObservationSpec => [
  nodeId,
  fixtures.committed(index),
];
const health = (
  nodeId: number,
  state: "running" | "paused" | "starting",
): fixtures.ObservationSpec => [nodeId, fixtures.health(state)];

/**
 * Creates one observation per second: first those of three running followers, then those in `more`.
 */
function observed(more: readonly fixtures.ObservationSpec[]): readonly Observation[] {
  return fixtures.stampObservations(
    [...fixtures.runningClusterObservations(3), ...more],
    1_000_000,
  );
}

function tapeOf(...more: readonly fixtures.ObservationSpec[]): TapeModel {
  const tape = createTape();
  for (const observation of observed(more)) tape.take(observation);
  return tape.model();
}

const bandsOf = ({ bands }: TapeModel) =>
  bands.map(({ fromUs, toUs, term, leaderId }) => [
    fromUs / 1e6,
    toUs === null ? null : toUs / 1e6,
    term,
    leaderId,
  ]);

describe("the tape", () => {
  test("the timeline has a period for each leader, a gap while there is no leader, and a marker for each crash", () => {
    const model = tapeOf(leads(1, 1), killed(1), follows(2, 2), leads(2, 2));
    expect(bandsOf(model)).toEqual([
      [1, 2, 1, 1],
      [4, null, 2, 2],
    ]);
    expect(model.kills).toEqual([{ atUs: 2_000_000, nodeId: 1 }]);
  });

  test("a leader's period on the timeline ends when it is paused, and a new one starts when it resumes", () => {
    expect(bandsOf(tapeOf(leads(1, 1), health(1, "paused"), health(1, "running")))).toEqual([
      [1, 2, 1, 1],
      [3, null, 1, 1],
    ]);
  });

  test("if two nodes claim leadership, the timeline shows the one with the higher term", () => {
    expect(bandsOf(tapeOf(leads(1, 1), leads(2, 2), follows(1, 2)))).toEqual([
      [1, 2, 1, 1],
      [2, null, 2, 2],
    ]);
  });

  test("a crashed leader gets no new leadership period on the timeline when it restarts", () => {
    expect(
      bandsOf(tapeOf(leads(1, 1), killed(1), health(1, "starting"), health(1, "running"))),
    ).toEqual([[1, 2, 1, 1]]);
  });

  test("the timeline records a leader's commits as writes and ignores followers' commits", () => {
    const { writes } = tapeOf(leads(1, 1), commits(1, 1), commits(2, 1), commits(1, 2));
    expect(writes).toEqual([2_000_000, 4_000_000]);
  });

  test("the timeline records no crash for a node that was already down when first observed", () => {
    const tape = createTape();
    const [nodeId, body] = killed(1);
    tape.take({ nodeId, incarnation: 1, sequence: 0, timeUs: 1, body });
    expect(tape.model().kills).toEqual([]);
  });

  test("the timeline returns the same model object until the timeline changes", () => {
    const tape = createTape();
    const before = tape.model();
    expect(tape.model()).toBe(before);
    for (const observation of observed([leads(1, 1)])) tape.take(observation);
    expect(tape.model()).not.toBe(before);
  });

  test("a timeline that is built in two parts equals one built in a single pass, for every split point", () => {
    const events = [leads(1, 1), commits(1, 1), killed(1), follows(2, 2), leads(2, 2), killed(3)];
    const observations = observed(events);
    const whole = tapeOf(...events);
    for (const at of observations.keys()) {
      const first = createTape();
      const folding = createFold();
      for (const observation of observations.slice(0, at)) {
        first.take(observation);
        folding.apply(observation);
      }
      const continued = createTape(folding.snapshot(), first.model());
      const second = createTape(folding.snapshot());
      for (const observation of observations.slice(at)) {
        continued.take(observation);
        second.take(observation);
      }
      expect(continued.model()).toEqual(whole);
      expect(joinTapes([first.model(), second.model()])).toEqual(whole);
    }
  });

  test("downsampling a long run keeps the first term, the first write and an isolated crash", () => {
    const tape = createTape();
    const observations = observed([leads(1, 1), killed(2), commits(1, 1)]);
    for (const observation of observations) tape.take(observation);
    const stamp = { nodeId: 1, incarnation: 1, sequence: 99 };
    for (let at = 0; at < 20_000; at += 1) {
      const timeUs = (20 + at) * 1_000_000;
      const [, body] = at % 2 === 0 ? commits(1, at) : leads(1, 2 + at);
      tape.take({ ...stamp, timeUs, body });
    }
    const { bands, writes, kills } = tape.model();
    expect(bands[0]).toMatchObject({ fromUs: 1_000_000, term: 1 });
    expect(writes[0]).toBe(3_000_000);
    expect(kills).toHaveLength(1);
    expect(bands.length + writes.length).toBeLessThan(9000);
    expect(bands.at(-1)).toMatchObject({ toUs: null, term: 20_001 });
  });
});
