/** Tests folding observations into cluster views. */
import { describe, expect, test } from "vitest";
import {
  committedIndex,
  createFold,
  fold,
  leaderOf,
  linkKey,
  nodeById,
  type Observation,
  type ObservationBody,
} from "./index.ts";

import {
  appended,
  committed,
  configured,
  durable,
  entries,
  health,
  killed,
  link,
  links,
  nodeView,
  createObservationStamper,
  role,
  viewOf,
} from "./testing/index.ts";

const row = (key: string, value: string | null) => ({ key, value });

describe("folding a node's observations", () => {
  test("a node that lost its data directory stays excluded until it restarts", () => {
    const emit = createObservationStamper();
    const exclusionOf = (...observations: Observation[]) =>
      nodeById(viewOf(observations), 2)?.exclusion;
    const excluded = emit(2, { kind: "excluded", exclusion: "forgotten" });
    expect(exclusionOf(excluded)).toBe("forgotten");
    expect(exclusionOf(emit(2, nodeView(2, { exclusion: "forgotten" })))).toBe("forgotten");
    expect(exclusionOf(excluded, emit(2, nodeView(2)))).toBe(undefined);
    const next = emit(2, committed(1), 2);
    expect(exclusionOf(excluded, next)).toBe(undefined);
  });

  test("a node's log in the view reflects appends, truncation and compaction", () => {
    const emit = createObservationStamper();
    const node = nodeById(
      viewOf([
        emit(1, appended(...entries(1, 9, 1))),
        emit(1, durable(9)),
        emit(1, { kind: "log-truncated", fromIndex: 7 }),
        emit(1, appended(...entries(7, 8, 2))),
        emit(1, { kind: "log-compacted", throughIndex: 3, snapshotIndex: 4, snapshotTerm: 1 }),
      ]),
      1,
    );
    expect(node?.entries.map((entry) => `${entry.index}/${entry.term}`)).toEqual([
      "4/1",
      "5/1",
      "6/1",
      "7/2",
      "8/2",
    ]);
    expect(node).toMatchObject({ firstIndex: 4, lastIndex: 8, durableIndex: 6, snapshotIndex: 4 });
  });

  test("an append that overwrites entries lowers the durable index", () => {
    const emit = createObservationStamper();
    const node = nodeById(
      viewOf([
        emit(1, appended(...entries(1, 5, 1))),
        emit(1, durable(5)),
        emit(1, appended(...entries(4, 4, 2))),
      ]),
      1,
    );
    expect(node).toMatchObject({ lastIndex: 4, durableIndex: 3 });
    expect(node?.entries.at(-1)).toMatchObject({ index: 4, term: 2 });
  });

  test("the view keeps only a node's newest 200 entries", () => {
    const emit = createObservationStamper();
    const node = nodeById(viewOf([emit(1, appended(...entries(1, 500, 1)))]), 1);
    expect(node?.entries.length).toBe(200);
    expect(node?.entries.at(-1)?.index).toBe(500);
  });

  test("the view keeps a node's key-value rows sorted and removes deleted keys", () => {
    const emit = createObservationStamper();
    const node = nodeById(
      viewOf([
        emit(1, { kind: "applied", appliedIndex: 2, rows: [row("b", "1"), row("a", "2")] }),
        emit(1, { kind: "applied", appliedIndex: 4, rows: [row("b", "3"), row("c", "4")] }),
        emit(1, { kind: "applied", appliedIndex: 6, rows: [row("a", null), row("zz", null)] }),
      ]),
      1,
    );
    expect(node?.rows).toEqual([row("b", "3"), row("c", "4")]);
    expect(node?.appliedIndex).toBe(6);
  });

  test("the view keeps a leader's granted votes until its term ends", () => {
    const emit = createObservationStamper();
    const votes = { kind: "votes-changed", preVote: false, rejected: [] } as const;
    const folding = createFold();
    const votersAfter = (body: ObservationBody) => {
      folding.apply(emit(1, body));
      return nodeById(folding.snapshot(), 1)?.votesGranted;
    };
    votersAfter(role("candidate", 2));
    votersAfter({ ...votes, term: 2, granted: [1, 3] });
    expect(votersAfter(role("leader", 2, { leaderId: 1 }))).toEqual([1, 3]);
    expect(votersAfter(role("follower", 3))).toEqual([]);
  });

  test("a crashed node keeps its last known state and restarts as a follower", () => {
    const emit = createObservationStamper();
    const folding = createFold();
    folding.apply(emit(1, health("running")));
    folding.apply(emit(1, role("leader", 3, { leaderId: 1 })));
    expect(leaderOf(folding.snapshot())?.nodeId).toBe(1);
    folding.apply(emit(1, killed));
    expect(leaderOf(folding.snapshot())).toBeUndefined();
    expect(nodeById(folding.snapshot(), 1)).toMatchObject({
      role: "leader",
      term: 3,
      health: "crashed",
      cause: "SIGKILL",
    });
    // The supervisor learns a restarted node's incarnation number only after the new process has
    // reported it.
    folding.apply(emit(1, health("starting", { pid: 43 })));
    expect(nodeById(folding.snapshot(), 1)).toMatchObject({ role: "follower", leaderId: null });
    folding.apply(emit(1, health("running", { pid: 43 }), 2));
    expect(nodeById(folding.snapshot(), 1)).toMatchObject({
      role: "follower",
      term: 3,
      known: false,
      incarnation: 2,
    });
    // A late observation from the previous incarnation is ignored.
    folding.apply(emit(1, committed(99), 1));
    expect(committedIndex(folding.snapshot())).toBe(0);
  });

  test("a full node view replaces earlier state, and skipped or dropped observations count as lost", () => {
    const emit = createObservationStamper();
    const folding = createFold();
    folding.apply(emit(2, nodeView(2)));
    emit(2, committed(1));
    emit(2, committed(2));
    folding.apply(emit(2, committed(3)));
    expect(folding.snapshot().lostCount).toBe(2);
    folding.apply(emit(2, { kind: "gap", droppedCount: 31 }));
    folding.apply(emit(2, nodeView(2, { commitIndex: 40 })));
    expect(folding.snapshot().lostCount).toBe(33);
    expect(nodeById(folding.snapshot(), 2)).toMatchObject({ commitIndex: 40, lostCount: 33 });
  });
});

test("the view tracks link faults, speed and client requests", () => {
  const emit = createObservationStamper();
  const view = viewOf([
    emit(0, links(link(1, 2, { cut: true }))),
    emit(0, { kind: "speed-changed", speed: 0.05, frozen: true }),
    emit(2, { kind: "request-started", requestId: "r", description: "put a = 1", write: true }),
    emit(2, { kind: "request-forwarded", requestId: "r", leaderId: 3 }),
    emit(3, { kind: "request-proposed", requestId: "r", index: 5, term: 2 }),
    emit(2, {
      kind: "request-finished",
      requestId: "r",
      outcome: "unknown",
      detail: "the leader went away",
      durationUs: 1500,
    }),
  ]);
  expect(view.links.get(linkKey(1, 2))?.cut).toBe(true);
  expect(view).toMatchObject({ speed: 0.05, frozen: true });
  expect(view.requests.get("r")).toMatchObject({
    nodeId: 2,
    forwardedTo: 3,
    index: 5,
    outcome: "unknown",
    finishedAtUs: 6000,
  });
});

test("a node's disk and clock faults persist across a restart", () => {
  const emit = createObservationStamper();
  const disk = { delayMs: 20, fail: false, full: true };
  const view = viewOf([
    emit(1, nodeView(1)),
    { ...emit(1, { kind: "disk-changed", disk }), sequence: 0 },
    { ...emit(1, { kind: "clock-changed", rate: 1.5 }), sequence: 0 },
    emit(1, nodeView(1, { incarnation: 2 }), 2),
  ]);
  expect(nodeById(view, 1)).toMatchObject({ disk, clockRate: 1.5, incarnation: 2 });
  expect(view.lostCount).toBe(0);
});

test("a learner has no election timer in the view, because it cannot campaign", () => {
  const emit = createObservationStamper();
  const folding = createFold();
  const timer = { atUs: 1, elapsedTicks: 0, timeoutTicks: 40, tickUs: 10_000 };
  const shown = () => nodeById(folding.snapshot(), 1)?.timer;
  const changeRole = (to: "learner" | "follower") =>
    folding.apply(emit(1, role(to, 1, { leaderId: 2 })));
  folding.apply(emit(1, { kind: "timer-changed", timer }));
  changeRole("learner");
  expect(shown()).toBeNull();
  folding.apply(emit(1, { kind: "timer-changed", timer }));
  expect(shown()).toBeNull();
  changeRole("follower");
  folding.apply(emit(1, { kind: "timer-changed", timer }));
  expect(shown()).toEqual(timer);
});

test("the view drops a leader's replication progress for a member once the member's removal is committed", () => {
  const emit = createObservationStamper();
  const folding = createFold();
  for (const peerId of [2, 3]) {
    const progress = { peerId, matchIndex: 1, nextIndex: 2, inflightCount: 0 };
    folding.apply(
      emit(1, { kind: "progress-changed", progress: { ...progress, state: "replicate" } }),
    );
  }
  const peers = () => nodeById(folding.snapshot(), 1)?.progress.map(({ peerId }) => peerId);
  folding.apply(emit(1, configured([1, 2])));
  expect(peers()).toEqual([2, 3]);
  folding.apply(emit(1, configured([1, 2], {}, 1, true)));
  expect(peers()).toEqual([2]);
});

test("a view snapshot is immutable and shares unchanged parts with later snapshots", () => {
  const emit = createObservationStamper();
  const folding = createFold();
  folding.apply(emit(1, committed(1)));
  folding.apply(emit(2, committed(1)));
  const before = folding.snapshot();
  folding.apply(emit(1, committed(2)));
  const after = folding.snapshot();
  expect(nodeById(before, 1)?.commitIndex).toBe(1);
  expect(nodeById(after, 1)?.commitIndex).toBe(2);
  expect(nodeById(after, 2)).toBe(nodeById(before, 2));
  expect(after.messages).toBe(before.messages);
  expect(folding.snapshot()).toBe(after);
  expect(fold(before, emit(2, committed(7))).nodes[1]).toMatchObject({ commitIndex: 7 });
  expect(nodeById(before, 2)?.commitIndex).toBe(1);
});

describe("omitted entries", () => {
  test("an entries-omitted observation extends the log, and the view lists the entries reported after it", () => {
    const emit = createObservationStamper();
    const observations = [
      emit(1, appended(...entries(1, 10, 1))),
      emit(1, {
        kind: "entries-omitted",
        runs: [
          { firstIndex: 11, count: 400, term: 1 },
          { firstIndex: 411, count: 90, term: 2 },
        ],
      }),
      emit(1, appended(...entries(501, 700, 2))),
    ];
    expect(viewOf(observations.slice(0, 2)).nodes[0]).toMatchObject({
      lastIndex: 500,
      entries: [],
    });
    const node = nodeById(viewOf(observations), 1);
    expect(node?.lastIndex).toBe(700);
    expect(node?.entries).toEqual(entries(501, 700, 2));
  });

  test("an entries-omitted observation that overwrites part of the log lowers the durable index", () => {
    const emit = createObservationStamper();
    const view = viewOf([
      emit(1, appended(...entries(1, 10, 1))),
      emit(1, durable(10)),
      emit(1, { kind: "entries-omitted", runs: [{ firstIndex: 8, count: 3, term: 2 }] }),
    ]);
    expect(view.nodes[0]?.durableIndex).toBe(7);
  });
});

test("omitted requests are counted and are not treated as lost observations", () => {
  const emit = createObservationStamper();
  const view = viewOf([
    emit(1, committed(1)),
    emit(1, { kind: "requests-omitted", count: 30 }),
    emit(2, { kind: "requests-omitted", count: 12 }),
    emit(1, committed(2)),
  ]);
  expect(view.omittedRequestCount).toBe(42);
  expect(view.lostCount).toBe(0);
});
