/** Tests that observations produce the same view with and without batching. */
import type { CoreObservation, Entry, Raft } from "@raftarium/raft";
import { createFold, diagnoseNode, type ClusterNode, type Observation } from "@raftarium/observer";
import { nodeLabel, formatDiagnosis } from "@raftarium/narration";
import { expect, test } from "vitest";
import { ObservationEmitter } from "./observation-emitter.ts";
import type { Ports, RaftNodeOptions, TimerDescriber } from "../options.ts";
import { createRandom } from "../random.ts";

const EMPTY_CONFIGURATION = { voters: [], votersOutgoing: [], learners: [], addresses: {} };

function observedNode(timers: TimerDescriber = {}) {
  const emitted: Observation[] = [];
  const fold = createFold();
  let nowUs = 0;
  const options = { raft: { id: 1 }, incarnation: 1, tickUs: 1000 } as unknown as RaftNodeOptions;
  const ports = {
    scheduler: { nowUs: () => (nowUs += 1) },
    storage: { stats: () => ({ lastSyncUs: 5, diskBytes: 10 }) },
    machine: {
      describe: (data: Uint8Array) => `command ${String(data[0])}`,
      rows: () => [],
      ...timers,
    },
  } as unknown as Ports<never>;
  const status = {
    id: 1,
    role: "follower",
    leaderId: null,
    electionElapsedTicks: 3,
    electionTimeoutTicks: 9,
    firstIndex: 1,
    lastIndex: 0,
    progress: [],
    configuration: EMPTY_CONFIGURATION,
  };
  const raft = {
    shortOfSpace: () => false,
    setObserving() {},
    status: () => status,
    basicStatus: () => status,
    entries: () => [],
  } as unknown as Raft;
  const emitter = new ObservationEmitter(options, ports, raft);
  emitter.setObserver((observation) => {
    emitted.push(observation);
    fold.apply(observation);
  });
  return {
    emitter,
    emitted,
    status: status as { expectedAt?: string },
    cluster: () => fold.snapshot(),
    kinds: () => emitted.map(({ body }) => body.kind),
    /**
     * Returns the node view built from the observations, without the fields that depend on timing
     * or batching.
     */
    view: () => {
      const node = fold.snapshot().nodes[0] as ClusterNode;
      const { commitAtUs: _, ...known } = node;
      const { lastSequence: _5, ...rest } = known;
      return { ...rest, timer: rest.timer && { ...rest.timer, atUs: 0, elapsedTicks: 0 } };
    },
  };
}

const entriesOf = (firstIndex: number, count: number, term: number): Entry[] =>
  Array.from({ length: count }, (_, at) => ({
    index: firstIndex + at,
    term,
    kind: "command",
    data: new Uint8Array([(firstIndex + at) % 251]),
  }));

const appended = (firstIndex: number, count: number, term: number): CoreObservation => ({
  kind: "log-appended",
  entries: entriesOf(firstIndex, count, term),
});

test("the emitter flushes batched observations in dependency order", () => {
  const { emitter: node, emitted, kinds } = observedNode();
  node.setBatching(true);
  for (let index = 1; index <= 9; index += 3) {
    node.emitFromCore(appended(index, 3, 2));
    node.emitFromCore({ kind: "durable-advanced", durableIndex: index + 2 });
    node.emitFromCore({ kind: "commit-advanced", commitIndex: index + 2 });
    node.appliedAdvanced(index + 2);
  }
  expect(emitted).toEqual([]);
  // Three observations of each of the four kinds, plus nine entries.
  expect(node.flush()).toBe(21);
  expect(kinds()).toEqual(["log-appended", "durable-advanced", "commit-advanced", "applied"]);
  const [log] = emitted.map(({ body }) => (body.kind === "log-appended" ? body.entries : []));
  expect(log?.map(({ index }) => index)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(node.flush()).toBe(0);
});

test("the observation emitter summarizes entries that do not fit in a view as index ranges, one per term", () => {
  const { emitter: node, emitted } = observedNode();
  node.setBatching(true);
  node.emitFromCore(appended(1, 900, 2));
  node.emitFromCore(appended(901, 500, 2));
  node.emitFromCore(appended(1401, 300, 3));
  node.flush();
  expect(emitted[0]?.body).toEqual({
    kind: "entries-omitted",
    runs: [
      { firstIndex: 1, count: 1400, term: 2 },
      { firstIndex: 1401, count: 100, term: 3 },
    ],
  });
  const log = emitted[1]?.body;
  expect(log?.kind === "log-appended" && log.entries.map(({ index }) => index)).toEqual(
    Array.from({ length: 200 }, (_, at) => 1501 + at),
  );
});

test("a role change flushes the batch and is emitted immediately", () => {
  const { emitter: node, kinds } = observedNode();
  node.setBatching(true);
  node.emitFromCore(appended(1, 2, 1));
  const role = { role: "follower", term: 2, leaderId: null, votedFor: null } as const;
  node.emitFromCore({ kind: "role-changed", ...role, why: { kind: "heard-term", from: 2 } });
  node.emitFromCore({ kind: "log-truncated", fromIndex: 2 });
  expect(kinds()).toEqual(["log-appended", "role-changed", "log-truncated"]);
});

test("turning batching off flushes the batch and emits later observations immediately", () => {
  const { emitter: node, kinds } = observedNode();
  node.setBatching(true);
  node.emitFromCore({ kind: "commit-advanced", commitIndex: 1 });
  node.setBatching(false);
  node.emitFromCore({ kind: "commit-advanced", commitIndex: 2 });
  expect(kinds()).toEqual(["commit-advanced", "commit-advanced"]);
});

test("random observations and requests produce the same view with and without batching", () => {
  const random = createRandom(11);
  const upTo = (bound: number): number => random.integer(0, Math.max(bound, 1) - 1);
  const single = observedNode();
  const batching = observedNode();
  batching.emitter.setBatching(true);
  const both = (act: (node: ObservationEmitter<never>) => void): void => {
    act(single.emitter);
    act(batching.emitter);
  };
  let [last, durable, committed, applied, term] = [0, 0, 0, 0, 1];
  const steps: readonly (() => void)[] = [
    () => {
      const count = 1 + upTo(upTo(8) === 0 ? 700 : 20);
      const observation = appended(last + 1, count, term);
      last += count;
      both((node) => node.emitFromCore(observation));
    },
    () => {
      durable = last;
      both((node) => node.emitFromCore({ kind: "durable-advanced", durableIndex: durable }));
    },
    () => {
      committed = Math.max(committed, durable);
      both((node) => node.emitFromCore({ kind: "commit-advanced", commitIndex: committed }));
    },
    () => {
      applied = committed;
      const changes = [{ key: Buffer.from(`key ${upTo(3)}`), value: Buffer.from(`${applied}`) }];
      both((node) => node.entryApplied(applied, { result: null as never, changes }));
      both((node) => node.appliedAdvanced(applied));
    },
    () => {
      if (upTo(4) > 0) return;
      const write = upTo(3) === 0;
      const serializable = !write && upTo(2) === 0;
      const request = { requestId: `${upTo(1e9)}`, description: "", write, serializable };
      both((node) => node.observe({ kind: "request-started", ...request }));
      // The fold decides from the rows whether such a read is stale.
      if (serializable) expect(batching.view().rows).toEqual(single.view().rows);
    },
    () => {
      const [peerId, matchIndex] = [2 + upTo(3), upTo(last + 1)];
      const progress = { peerId, state: "replicate", matchIndex, nextIndex: matchIndex + 1 };
      both((node) =>
        node.emitFromCore({
          kind: "progress-changed",
          ...progress,
          inflightCount: 1,
        } as CoreObservation),
      );
    },
    () =>
      both((node) =>
        node.emitFromCore({ kind: "election-timer-reset", elapsedTicks: 0, timeoutTicks: 9 }),
      ),
    () => {
      if (last === committed || upTo(4) > 0) return;
      const fromIndex = committed + 1;
      last = committed;
      durable = Math.min(durable, last);
      term += 1;
      both((node) => node.emitFromCore({ kind: "log-truncated", fromIndex }));
    },
    () => {
      if (upTo(4) > 0) return;
      term += 1;
      const role = { role: "leader", term, leaderId: 1, votedFor: 1 } as const;
      const why = { kind: "won", votes: [1] } as const;
      both((node) => node.emitFromCore({ kind: "role-changed", ...role, why }));
    },
  ];
  for (let round = 0; round < 200; round += 1) {
    for (let count = upTo(40); count >= 0; count -= 1) steps[upTo(steps.length)]?.();
    batching.emitter.flush();
    expect(batching.view()).toEqual(single.view());
  }
  expect(batching.emitted.length).toBeLessThan(single.emitted.length);
});

test("observers are notified when peers expect a node at another address, and when that ends", () => {
  const { emitter, emitted, status, cluster } = observedNode();
  const running = { health: "running", pid: 1, address: "", cause: "", lastWords: "" } as const;
  emitter.emit({ kind: "health-changed", ...running });
  const labels = () => {
    const why = diagnoseNode(cluster(), 1);
    return [nodeLabel(cluster().nodes[0]!), why === null ? "" : formatDiagnosis(why, 0)];
  };
  status.expectedAt = "10.0.0.7:7102";
  emitter.tick();
  const message = "is excluded: the others expect it at 10.0.0.7:7102";
  expect(labels()).toEqual([expect.stringContaining(`Node 1, ${message}`), `Node 1 ${message}`]);
  emitter.tick();
  expect(emitted).toHaveLength(2);
  delete status.expectedAt;
  emitter.tick();
  expect(labels().join(" ")).not.toContain("is excluded");
});

test("a timer that fires is reported after its batched entry, which is reported once", () => {
  const { emitter, kinds } = observedNode();
  emitter.setBatching(true);
  emitter.emitFromCore(appended(1, 1, 1));
  const timer = { index: 1, key: "t", command: "", returned: "", error: "", isLastReported: false };
  emitter.observe({ kind: "timer-fired", ...timer });
  emitter.flush();
  expect(kinds()).toEqual(["log-appended", "timer-fired"]);
});

test("only a leader with a timer reports the timers' clock, once a second and at each step", () => {
  const countReports = (count: number, timeMs: number | null, tickUs = 1000): number => {
    const view = { earliest: [], count, failingCount: 0, jobCount: 1 };
    const { emitter, emitted } = observedNode({
      describeTimers: () => view,
      readTimerClock: () => timeMs,
    });
    emitter.setTickUs(tickUs);
    for (let tick = 0; tick < 2500; tick += 1) emitter.tick();
    return emitted.filter(({ body }) => body.kind === "applied" && body.pendingTimers?.timeMs === 7)
      .length;
  };
  expect([countReports(2, 7), countReports(1, 7), countReports(2, null)]).toEqual([2, 0, 0]);
  expect(countReports(2, 7, 0)).toBe(2500);
});

test.each([0, 1])("a leader with a failing job and %i timers reports the clock", (timerCount) => {
  const view = {
    earliest: [],
    count: timerCount + 1,
    failingCount: 0,
    jobCount: 1,
    failingJobCount: 1,
  };
  const { emitter, cluster } = observedNode({
    describeTimers: () => view,
    readTimerClock: () => 7,
  });
  for (let tick = 0; tick < 1500; tick += 1) emitter.tick();
  expect(cluster().nodes[0]?.pendingTimers?.timeMs).toBe(7);
});

test("an idle node without timers emits nothing, although fields with their own observations change", () => {
  const { emitter, status, emitted } = observedNode();
  emitter.tick();
  emitted.length = 0;
  Object.assign(status, { role: "leader", term: 2, leaderId: 1, commitIndex: 1, appliedIndex: 1 });
  emitter.tick(2500);
  expect(emitted).toEqual([]);
});

test("a timer is reported without batching, and another observation flushes no entries", () => {
  const { emitter, kinds } = observedNode();
  const timer = { index: 1, key: "t", command: "", returned: "", error: "", isLastReported: false };
  emitter.observe({ kind: "timer-fired", ...timer });
  emitter.setBatching(true);
  emitter.emitFromCore(appended(1, 1, 1));
  emitter.observe({ kind: "request-forwarded", requestId: "a", leaderId: 2 });
  expect(kinds()).toEqual(["timer-fired", "request-forwarded"]);
});
