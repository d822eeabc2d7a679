/**
 * Tests the automatic replacement of nodes that lost their data directory, without real processes.
 */
import { createFold, type ClusterView, type ObservationBody } from "@raftarium/observer";
import {
  committed,
  configured,
  health,
  createObservationStamper,
  role,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import type { NodeLink } from "../cluster/node-link.ts";
import { REPLACEMENT_RETRY_MS, replaceLostNodes } from "./replacement.ts";

type Exclusion = Extract<ObservationBody, { kind: "excluded" }>["exclusion"];

/**
 * Sets up three nodes with node 1 as the leader. Membership changes succeed unless `failingCall`
 * names them.
 */
function setUp() {
  const folding = createFold();
  const emit = createObservationStamper();
  const apply = (nodeId: number, body: ObservationBody, incarnation = 1): void =>
    folding.apply(emit(nodeId, body, incarnation));
  for (const nodeId of [1, 2, 3]) {
    apply(nodeId, health("running", { address: `127.0.0.1:${nodeId}` }));
  }
  apply(1, role("leader", 1, { leaderId: 1 }));
  const state = { frozen: false, failingCall: "", removing: 0, nowMs: 1, incarnation: 1 };
  const [calls, emitted, messages]: [string[], ObservationBody[], string[]] = [[], [], []];
  const listeners: ((view: ClusterView) => void)[] = [];
  const fakeCall = async <T>(call: string, result: T): Promise<T> => {
    calls.push(call);
    if (state.failingCall === call) throw new Error(`${call} does not work`);
    return result;
  };
  replaceLostNodes({
    cluster: {
      frozen: () => state.frozen,
      leader: () => ({}) as NodeLink,
      processes: () =>
        [1, 2, 3].map((nodeId) => {
          const { incarnation } = state;
          return { ...health("running"), nodeId, incarnation };
        }),
    },
    stream: {
      onChange: (listener) => void listeners.push((view) => listener(view, [])),
      emit: (_nodeId, _incarnation, body) => void emitted.push(body),
    },
    membership: {
      replaceLost: (nodeId) => fakeCall(`replace ${nodeId}`, 4),
      isRemoving: (nodeId) => nodeId === state.removing,
    },
    report: (text) => void messages.push(text),
    nowMs: () => state.nowMs,
  });
  return {
    state,
    calls,
    emitted,
    messages,
    apply,
    exclude: (nodeId: number, exclusion: Exclusion = "forgotten") =>
      apply(nodeId, { kind: "excluded", exclusion }),
    /** Passes the current cluster view to the listeners, and waits for the work that they start. */
    notify: async () => {
      for (const listener of listeners) listener(folding.snapshot());
      await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

test("a node that lost its data directory is replaced by a new member at the same address", async () => {
  const { exclude, notify, calls, emitted, messages } = setUp();
  await notify();
  expect(calls).toEqual([]);
  exclude(2);
  await notify();
  expect(calls).toEqual(["replace 2"]);
  const change = { kind: "replacement-changed", lostId: 2, problem: "" };
  expect(emitted).toEqual([
    { ...change, successorId: null },
    { ...change, successorId: 4 },
  ]);
  expect(messages).toEqual([
    "Node 2 is fenced because its data directory was lost. It is being replaced.",
    "Node 4 replaced node 2 and is catching up.",
  ]);
});

test("a node is replaced only if it currently reports a lost directory and the change can commit", async () => {
  const { state, exclude, notify, calls, apply } = setUp();
  exclude(3, "elsewhere");
  await notify();
  exclude(2);
  // The node has restarted since its report, so its directory may have been restored.
  state.incarnation = 2;
  await notify();
  state.incarnation = 1;
  state.removing = 2;
  await notify();
  state.removing = 0;
  state.frozen = true;
  await notify();
  state.frozen = false;
  // With nodes 2 and 3 fenced, the leader has no majority.
  await notify();
  expect(calls).toEqual([]);
  apply(3, committed(1), 2);
  await notify();
  expect(calls).toEqual(["replace 2"]);
});

test("a failed replacement is reported once, and is retried later", async () => {
  const { state, exclude, notify, calls, messages } = setUp();
  exclude(2);
  state.failingCall = "replace 2";
  for (let count = 0; count < 3; count += 1) await notify();
  expect(calls).toEqual(["replace 2"]);
  state.nowMs += REPLACEMENT_RETRY_MS;
  await notify();
  expect(calls).toEqual(["replace 2", "replace 2"]);
  expect(messages.slice(1)).toEqual([
    "Node 2 can't be replaced yet (will retry): replace 2 does not work",
  ]);
  state.failingCall = "";
  state.nowMs += REPLACEMENT_RETRY_MS;
  await notify();
  expect(calls.slice(2)).toEqual(["replace 2"]);
  expect(messages.at(-1)).toContain("Node 4 replaced node 2");
});

test("when a majority lost its data, no node is replaced and recovery advice is printed once", async () => {
  const { exclude, apply, notify, calls, messages, emitted } = setUp();
  apply(1, configured([1, 2, 3], {}, 1, true));
  apply(1, role("follower", 1));
  exclude(2);
  await notify();
  expect(messages).toEqual([]);
  exclude(3);
  await notify();
  await notify();
  expect(calls).toEqual([]);
  expect(emitted).toHaveLength(2);
  expect(messages).toEqual([2, 3].map((lost) => expect.stringContaining(`Node ${lost} can't be`)));
  expect(messages[0]).toContain("docs/guides/backup.md");
});
