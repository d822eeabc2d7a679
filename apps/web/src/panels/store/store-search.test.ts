/** Tests for the paginated key search of the store table. */
import type { KeysFound } from "@raftarium/faults";
import { createFold } from "@raftarium/observer";
import { SimulatedCluster } from "@raftarium/simulator/cluster";
import { expect, test } from "vitest";
import { ANY_REQUEST } from "../../commands/types.ts";
import { clusterOf } from "@raftarium/observer/testing";
import { FIRST_PAGE, askForPage, storePageOf, type StorePage } from "./store-search.ts";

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
    cluster.ask({ ...ANY_REQUEST, operation: "put", key, value: "v", requestId: key });
  }
  cluster.run(6_000_000);
  const view = fold.snapshot();
  const commands = {
    keys: (...[nodeId, wanted]: [number, Parameters<SimulatedCluster["keys"]>[1]]) =>
      Promise.resolve(cluster.keys(nodeId, wanted)),
  };
  const keysOn = ({ table }: StorePage) => table.rows.map(({ key }) => key);

  const first = await askForPage(view, commands, { prefix: "", place: FIRST_PAGE }, NEVER);
  const second = await askForPage(view, commands, { prefix: "", place: first.next! }, NEVER);
  const third = await askForPage(view, commands, { prefix: "", place: second.next! }, NEVER);
  expect([first, second, third].map(({ count }) => count)).toEqual([230, 230, 230]);
  expect([first, second, third].flatMap(keysOn)).toEqual(names);
  expect(third.next).toBeNull();

  const some = await askForPage(view, commands, { prefix: "key-22", place: FIRST_PAGE }, NEVER);
  expect(keysOn(some)).toEqual(names.slice(220));
  expect(some.table.rows[0]?.cells.map(({ state }) => state)).toEqual(["same", "same", "same"]);
});

test("a page ends at the shortest truncated response and lists the unresponsive nodes", () => {
  const view = clusterOf([{ role: "leader" }, {}, {}]);
  const found = (keys: string, count: number, revision: number): KeysFound => ({
    rows: keys
      .split("")
      .map((key) => ({ bytes: Uint8Array.of(key.charCodeAt(0)), key, value: "v" })),
    count,
    revision,
  });
  const answers = new Map([
    [1, found("bcd", 9, 8)],
    // Node 2 has not yet deleted `a`, so its response ends at an earlier key.
    [2, found("abc", 10, 7)],
  ]);
  const page = storePageOf(view, answers, FIRST_PAGE);
  expect(page.table.rows.map(({ key }) => key)).toEqual(["a", "b", "c"]);
  expect(page.table.rows[0]?.cells.map(({ state }) => state)).toEqual(["same", "older"]);
  expect(page).toMatchObject({ count: 9, next: { before: 2 }, silent: [3] });
});
