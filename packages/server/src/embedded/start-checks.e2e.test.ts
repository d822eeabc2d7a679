/** Tests the state machines that a start refuses, and the restarts that the logged clock makes safe. */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createReplica, defineStateMachine, encodeValue } from "@raftarium/state-machine";
import { expect, test, vi } from "vitest";
import { singleNodeOptions } from "../testing/embedded.ts";
import { startNode } from "./index.ts";

const shop = (stats: object, members: object = {}) =>
  defineStateMachine({
    name: "shop",
    initial: () => ({ orders: [] as unknown[], stats }),
    apply: ({ orders }) => orders[orders.push([Date.now(), Math.random()]) - 1],
    query: ({ orders }) => orders,
    ...members,
  });

test("a new node replays the time and the random number of its first command", async () => {
  const options = { ...singleNodeOptions(), stateMachine: shop({}) };
  await using first = await startNode(options);
  const order = await first.propose(null);
  await first.stop();
  await using second = await startNode(options);
  expect(await second.query()).toEqual([order]);
});

test("an initial() that reads the clock is refused by a new cluster only", async () => {
  const options = singleNodeOptions();
  const stateMachine = shop({}, { initial: () => ({ orders: [], stats: Date.now() }) });
  for (let attempt = 0; attempt < 2; attempt += 1)
    await expect(startNode({ ...options, stateMachine })).rejects.toThrow("state.stats depends on");
  await using first = await startNode({ ...options, stateMachine: shop({}) });
  await first.propose(null);
  await first.snapshot();
  await first.stop();
  await using second = await startNode({ ...options, stateMachine });
  expect(await second.query()).toHaveLength(1);
});

test("the fields of initial() can change only with the version, once that has been in force", async () => {
  const options = singleNodeOptions();
  const start = (stateMachine: ReturnType<typeof shop>) => startNode({ ...options, stateMachine });
  const [previous, stats] = [shop({ count: 0 }), { count: 0, revenue: 0 }];
  await (await start(shop({ draft: 0 }))).stop();
  await using first = await start(previous);
  await first.propose(null);
  await first.stop();
  await expect(start(shop(stats))).rejects.toThrow(/version 1 .* it adds stats.revenue\./);
  await expect(start(shop({}))).rejects.toThrow("it removes stats.count");

  const migrate = (state: object): object => ({ ...state, stats });
  await (await start(shop({ typo: 0 }, { version: 2, previous, migrate: () => null }))).stop();
  await using second = await start(shop(stats, { version: 2, previous, migrate }));
  await vi.waitUntil(() => second.status().version === 2, 10_000);
  await second.stop();
  await expect(start(shop({}, { version: 2, previous, migrate }))).rejects.toThrow("version 2");
});

test("a directory of an earlier release gets the record of its fields at its first start", async () => {
  const options = { ...singleNodeOptions(), stateMachine: shop({}) };
  const file = join(options.dataDir, "initial-fields");
  await using first = await startNode(options);
  await first.propose(null);
  await first.snapshot();
  await first.stop();
  rmSync(file);
  await (await startNode(options)).stop();
  expect(existsSync(file)).toBe(true);
});

test("a restore checks the fields of initial() as a restart does", async () => {
  const previous = shop({ count: 0 });
  const old = singleNodeOptions();
  const restoreFrom = join(old.dataDir, "shop.db");
  await using first = await startNode({ ...old, stateMachine: previous });
  await first.propose(null);
  await first.backup(restoreFrom);
  const options = { ...singleNodeOptions(), restoreFrom };
  const stats = { count: 0, revenue: 0 };
  await expect(startNode({ ...options, stateMachine: shop(stats) })).rejects.toThrow(
    /^cannot restore .* version 1 .* it adds stats.revenue\./,
  );
  expect(readdirSync(options.dataDir)).toEqual([]);
  const migrate = (state: object): object => ({ ...state, stats });
  const stateMachine = shop(stats, { version: 2, previous, migrate });
  await using second = await startNode({ ...options, stateMachine });
  expect(await second.query()).toHaveLength(1);
});

test("a node starts from a backup whose initial() has 400 KB of field names", async () => {
  const names = Array.from({ length: 400 }, (_, at) => [`${at}`.padEnd(1000, "x"), 0]);
  const stateMachine = shop(Object.fromEntries(names) as object);
  const old = singleNodeOptions();
  const restoreFrom = join(old.dataDir, "shop.db");
  await using first = await startNode({ ...old, stateMachine });
  await first.propose(null);
  await first.backup(restoreFrom);
  await using second = await startNode({ ...singleNodeOptions(), stateMachine, restoreFrom });
  expect(await second.query()).toHaveLength(1);
});

test.each([{}, { bootstrap: true }])(
  "a sole voter with %j neither gets nor keeps another member",
  async (setting) => {
    const options = { ...singleNodeOptions(), ...setting };
    const { peers: _peers, ...own } = singleNodeOptions();
    const remedy = "set bootstrap: false";
    await using first = await startNode(options);
    await expect(startNode({ ...own, id: 2, join: first.address })).rejects.toThrow(remedy);
    expect(first.status().members).toHaveLength(1);
    await first.stop();

    await using second = await startNode({ ...options, bootstrap: false });
    await second.addLearner({ id: 2, address: "127.0.0.2:1" });
    await second.stop();
    await expect(startNode(options)).rejects.toThrow(
      new RegExp(`other members \\(2\\).*${remedy}`),
    );

    await using third = await startNode({ ...options, bootstrap: false });
    await third.removeMember(2);
    await third.stop();
    await (await startNode(options)).stop();
  },
);

test("a byte-level machine without stateHash is refused, and closed", async () => {
  const methods = ["apply", "query", "snapshot", "restore", "describe", "rows", "close"];
  const machine = Object.fromEntries(methods.map((name) => [name, vi.fn()]));
  const stateMachine = { name: "bytes", create: () => machine as never };
  await expect(startNode({ ...singleNodeOptions(), stateMachine })).rejects.toThrow("stateHash");
  expect(machine["close"]).toHaveBeenCalledOnce();
});

test.each([false, true])(
  "a wrapper's directory is refused, and its backup keeps every id (snapshot: %s)",
  async (hasSnapshot) => {
    const stateMachine = defineStateMachine({
      name: "orders",
      initial: (): number[] => [],
      apply: (ids, _: null, { index }) => ids.push(index),
    });
    const options = singleNodeOptions();
    const wrapper = { name: stateMachine.name, create: () => createReplica(stateMachine) };
    await using first = await startNode({ ...options, stateMachine: wrapper });
    for (let count = 0; count < 3; count += 1) await first.propose(encodeValue(null));
    if (hasSnapshot) await first.snapshot();
    await first.stop();
    await expect(startNode({ ...options, stateMachine })).rejects.toThrow(
      /cannot open the data: .* found that of a byte-level .* restoreFrom/,
    );
    await using again = await startNode({ ...options, stateMachine: wrapper });
    const restoreFrom = join(singleNodeOptions().dataDir, "backup");
    await again.backup(restoreFrom);
    await using restored = await startNode({ ...singleNodeOptions(), stateMachine, restoreFrom });
    expect(await restored.propose(null)).toBe(4);
    const ids = await restored.query();
    expect(ids[3]).toBeGreaterThan(ids[2]!);
  },
);
