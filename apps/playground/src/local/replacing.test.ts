/** Who is replaced, when, and what becomes of what could not be done. Without any process. */
import { createFold, type ClusterView, type ObservationBody } from "@raftarium/observer";
import { committed, configured, health, observer, role } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import type { NodeLink } from "../cluster/node-link.ts";
import { AGAIN_MS, replaceLostNodes } from "./replacing.ts";

type Exclusion = Extract<ObservationBody, { kind: "excluded" }>["exclusion"];

/** Three nodes, node 1 leads. Changes of the members succeed unless something is `inTheWay`. */
function stage() {
  const folding = createFold();
  const emit = observer();
  const apply = (nodeId: number, body: ObservationBody, incarnation = 1): void =>
    folding.apply(emit(nodeId, body, incarnation));
  for (const nodeId of [1, 2, 3]) {
    apply(nodeId, health("running", { address: `127.0.0.1:${nodeId}` }));
  }
  apply(1, role("leader", 1, { leaderId: 1 }));
  const state = { frozen: false, inTheWay: "", leaving: 0, nowMs: 1, incarnation: 1 };
  const [asked, emitted, said]: [string[], ObservationBody[], string[]] = [[], [], []];
  const listeners: ((view: ClusterView) => void)[] = [];
  const act = async <T>(what: string, answer: T): Promise<T> => {
    asked.push(what);
    if (state.inTheWay === what) throw new Error(`${what} does not work`);
    return answer;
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
      removeLost: (nodeId) => act(`remove ${nodeId}`, null),
      addAt: (address) => act(`add ${address}`, 4),
      isLeaving: (nodeId) => nodeId === state.leaving,
    },
    report: (text) => void said.push(text),
    nowMs: () => state.nowMs,
  });
  return {
    state,
    asked,
    emitted,
    said,
    apply,
    exclude: (nodeId: number, exclusion: Exclusion = "forgotten") =>
      apply(nodeId, { kind: "excluded", exclusion }),
    /** Something happens, and what follows of it is done. */
    go: async () => {
      for (const listener of listeners) listener(folding.snapshot());
      await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

test("a node that lost its data directory makes way for a new one at its address", async () => {
  const { exclude, go, asked, emitted, said } = stage();
  await go();
  expect(asked).toEqual([]);
  exclude(2);
  await go();
  expect(asked).toEqual(["remove 2", "add 127.0.0.1:2"]);
  const change = { kind: "replacement-changed", lostId: 2, problem: "" };
  expect(emitted).toEqual([
    { ...change, successorId: null },
    { ...change, successorId: 4 },
  ]);
  expect(said).toEqual([
    "Node 2 takes no part: its data directory was lost. It is being replaced.",
    "Node 4 took the place of node 2, and gets what the others know.",
  ]);
});

test("nobody else is replaced, and nobody while it can't be", async () => {
  const { state, exclude, go, asked, apply } = stage();
  exclude(3, "elsewhere");
  await go();
  exclude(2);
  // It was started again since, and its directory may be back.
  state.incarnation = 2;
  await go();
  state.incarnation = 1;
  state.leaving = 2;
  await go();
  state.leaving = 0;
  state.frozen = true;
  await go();
  state.frozen = false;
  // With nodes 2 and 3 out, the leader has no majority.
  await go();
  expect(asked).toEqual([]);
  apply(3, committed(1), 2);
  await go();
  expect(asked).toEqual(["remove 2", "add 127.0.0.1:2"]);
});

test("what can't be done is reported once, and tried again later from where it stopped", async () => {
  const { state, exclude, go, asked, said } = stage();
  exclude(2);
  state.inTheWay = "remove 2";
  for (let count = 0; count < 3; count += 1) await go();
  expect(asked).toEqual(["remove 2"]);
  state.nowMs += AGAIN_MS;
  await go();
  expect(asked).toEqual(["remove 2", "remove 2"]);
  expect(said.slice(1)).toEqual([
    "Node 2 can't be replaced yet, and it is tried again: remove 2 does not work",
  ]);
  state.inTheWay = "add 127.0.0.1:2";
  state.nowMs += AGAIN_MS;
  await go();
  state.inTheWay = "";
  state.nowMs += AGAIN_MS;
  await go();
  expect(asked.slice(2)).toEqual(["remove 2", "add 127.0.0.1:2", "add 127.0.0.1:2"]);
  expect(said.at(-1)).toContain("Node 4 took the place of node 2");
});

test("when a majority is lost nobody can be replaced, and a person hears what to do, once", async () => {
  const { exclude, apply, go, asked, said, emitted } = stage();
  apply(1, configured([1, 2, 3], {}, 1, true));
  apply(1, role("follower", 1));
  exclude(2);
  await go();
  expect(said).toEqual([]);
  exclude(3);
  await go();
  await go();
  expect(asked).toEqual([]);
  expect(emitted).toHaveLength(2);
  expect(said).toEqual([2, 3].map((lost) => expect.stringContaining(`Node ${lost} can't be`)));
  expect(said[0]).toContain("docs/recovery.md");
});
