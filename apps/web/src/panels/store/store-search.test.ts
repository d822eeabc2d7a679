/** Tests for the paginated key search of the store table. */
import type { KeyPage } from "@raftarium/protocol/key-page";
import { createFold } from "@raftarium/observer";
import { SimulatedCluster } from "@raftarium/sim-cluster";
import { expect, test } from "vitest";
import { REQUEST_DEFAULTS } from "../../commands/types.ts";
import { clusterOf } from "@raftarium/observer/testing";
import { FIRST_PAGE, fetchPage, storePageOf, type StorePage } from "./store-search.ts";

const NEVER = new AbortController().signal;

test("key search returns all keys page by page, or only those with a prefix", async () => {
  const fold = createFold();
  const cluster = new SimulatedCluster({
    seed: 1,
    nodeCount: 3,
    onObservation: (observation) => fold.apply(observation),
  });
  cluster.run(2_000_000);
  const names = Array.from({ length: 230 }, (_, at) => `key-${String(at).padStart(3, "0")}`);
  for (const key of names) {
    cluster.ask({ ...REQUEST_DEFAULTS, operation: "put", key, value: "v", requestId: key });
  }
  cluster.run(6_000_000);
  const view = fold.snapshot();
  const commands = {
    readKeys: (...[nodeId, query]: [number, Parameters<SimulatedCluster["keys"]>[1]]) =>
      Promise.resolve(cluster.keys(nodeId, query)),
  };
  const keysOn = ({ table }: StorePage) => table.rows.map(({ key }) => key);

  const first = await fetchPage(view, commands, { prefix: "", cursor: FIRST_PAGE }, NEVER);
  const second = await fetchPage(view, commands, { prefix: "", cursor: first.next! }, NEVER);
  const third = await fetchPage(view, commands, { prefix: "", cursor: second.next! }, NEVER);
  expect([first, second, third].map(({ count }) => count)).toEqual([230, 230, 230]);
  expect([first, second, third].flatMap(keysOn)).toEqual(names);
  expect(third.next).toBeNull();

  const some = await fetchPage(view, commands, { prefix: "key-22", cursor: FIRST_PAGE }, NEVER);
  expect(keysOn(some)).toEqual(names.slice(220));
  expect(some.table.rows[0]?.cells.map(({ state }) => state)).toEqual(["same", "same", "same"]);
});

test("a page of keys omits keys that some node has not returned yet, and lists the unresponsive nodes", () => {
  const view = clusterOf([{ role: "leader" }, {}, {}]);
  const found = (keys: string, count: number, revision: number): KeyPage => ({
    rows: keys
      .split("")
      .map((key) => ({ bytes: Uint8Array.of(key.charCodeAt(0)), key, value: "v" })),
    count,
    revision,
  });
  const responses = new Map([
    [1, found("bcd", 9, 8)],
    // Node 2 has not yet deleted `a`, so its three keys end at `c`, while those of node 1 end at
    // `d`.
    [2, found("abc", 10, 7)],
  ]);
  const page = storePageOf(view, responses, FIRST_PAGE);
  expect(page.table.rows.map(({ key }) => key)).toEqual(["a", "b", "c"]);
  expect(page.table.rows[0]?.cells.map(({ state }) => state)).toEqual(["same", "older"]);
  expect(page).toMatchObject({ count: 9, next: { before: 2 }, unresponsive: [3] });
});

test.each([
  [[], true],
  [[2], true],
  [[1], false],
])("if the nodes %j find no key, the page is uncertain: %s", (nodeIds, isUncertain) => {
  const view = clusterOf([{ appliedIndex: 9 }, { appliedIndex: 8 }]);
  const responses = new Map(nodeIds.map((id) => [id, { rows: [], count: 0, revision: 1 }]));
  expect(storePageOf(view, responses, FIRST_PAGE)).toMatchObject({ count: 0, isUncertain });
});
