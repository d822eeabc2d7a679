/** Tests the idempotency keys that jobs store from cluster version 7. */
import { CLUSTER_VERSION, EntryContext } from "@raftarium/node";
import {
  createReplica,
  defineStateMachine,
  encodeValue,
  postponeJob,
} from "@raftarium/state-machine";
import type { DefinedReplica, MigrationContext } from "@raftarium/state-machine";
import { expect, test } from "vitest";
import { EPOCH_MS } from "./machine.ts";
import { testMachine } from "./test-machine.ts";

const UUID_V4 = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/;
const { separateJobs, jobIds } = CLUSTER_VERSION;

type Command = { type: string; keys?: string[] };

const shop = defineStateMachine({
  name: "shop",
  initial: () => ({}),
  apply(_state, { type, keys = [] }: Command, { enqueue, random }) {
    if (type === "broken") throw new Error("broken");
    for (const key of keys) enqueue(key, { type: "mail" });
    return random.fraction();
  },
});

const upgradeWith = (migrate: (context: MigrationContext<Command>) => void) =>
  defineStateMachine({
    ...shop,
    version: 2,
    previous: shop,
    migrate: (state: object, context: MigrationContext<Command>) => (migrate(context), state),
  });

const createContext = (index: number, clusterVersion: number) =>
  new EntryContext(index, 1, EPOCH_MS, 5, false, clusterVersion);

/** Returns a replica at version 1 that has the jobs a, b and c. */
function createShop(clusterVersion: number, migrate: Parameters<typeof upgradeWith>[0] = () => {}) {
  const replica = createReplica(upgradeWith(migrate));
  replica.versions.begin(1);
  const command = encodeValue({ type: "order", keys: ["a", "b", "c"] });
  replica.apply(command, 1, createContext(1, clusterVersion));
  return replica;
}

const readSnapshot = (replica: DefinedReplica) => Buffer.concat([...replica.snapshot()]);

function listKeys(seed: number): string[] {
  const machine = testMachine(shop, { seed });
  return [1, 2, 3].flatMap(() => {
    machine.propose({ type: "order", keys: Array.from({ length: 100 }, (_, at) => `${at}`) });
    return machine.jobs().map(({ idempotencyKey }) => idempotencyKey);
  });
}

test("each job has its own UUID of version 4, which follows the seed in virtual time", () => {
  const keys = [...listKeys(0), ...listKeys(1)];
  expect(keys.filter((key) => !UUID_V4.test(key))).toEqual([]);
  expect(new Set(keys).size).toBe(600);
  expect(listKeys(1)).toEqual(keys.slice(300));
});

test("a job's key does not advance the command's random numbers", () => {
  const [without, withJob] = [[], ["a"]].map((keys) =>
    testMachine(shop).propose({ type: "order", keys }),
  );
  expect(withJob).toBe(without);
});

test("the key of a job that a migration enqueues is frozen, because every release replays it", () => {
  const replica = createShop(jobIds, ({ enqueue }) => enqueue("new", { type: "mail" }));
  replica.versions.migrate(2, false, createContext(2, jobIds));
  expect(replica.timers().get("new")!.id).toMatchInlineSnapshot(
    `"21c4b385-4d55-44ae-85ac-58f0f65aa579"`,
  );
});

test.each([
  [separateJobs, "raftarium state 3"],
  [jobIds, "raftarium state 4"],
])("the jobs of cluster version %i survive a snapshot with the header %s", (version, header) => {
  const replica = createShop(version);
  const failure = { error: "Error: a b", delayMs: 1500 };
  replica.replaceTimer(
    postponeJob(replica.timers().get("a")!, failure, EPOCH_MS, version === jobIds),
  );
  const snapshot = readSnapshot(replica);
  expect(snapshot.toString().split("\n")[0]).toBe(header);
  const restored = createReplica(shop);
  const restoring = restored.restore();
  restoring.write(snapshot);
  restoring.end();
  expect(restored.timers().all()).toEqual(replica.timers().all());
  expect(restored.timers().get("a")!.failure!.delayMs).toBe(version === jobIds ? 1500 : undefined);
});

test("an earlier job that has stored a delay needs the later header too", () => {
  const replica = createShop(separateJobs);
  const failure = { error: "Error", delayMs: 1000 };
  replica.replaceTimer(postponeJob(replica.timers().get("a")!, failure, EPOCH_MS));
  expect(readSnapshot(replica).toString()).toMatch(/^raftarium state 4\n/);
});

test("a snapshot needs the later header only while a job with a key is pending", () => {
  const replica = createShop(jobIds);
  for (const [at, timerKey] of ["a", "b", "c"].entries()) {
    const context = Object.assign(createContext(2 + at, jobIds), { timerKey });
    replica.apply(encodeValue({ type: "broken" }), 2 + at, context);
  }
  expect(replica.timers().failingCount).toBe(3);
  expect(readSnapshot(replica).toString()).toMatch(/^raftarium state 3\n/);
});

test.each([
  [separateJobs, separateJobs, ["c", "a"]],
  [separateJobs, jobIds, ["a", "c"]],
  [jobIds, jobIds, ["a", "c"]],
])(
  "the jobs of cluster version %i, of which a migration at %i converts the first, are in the order %j",
  (from, to, order) => {
    const replica = createShop(from, ({ enqueue, cancel }) => {
      enqueue("a", { type: "letter" });
      cancel("b");
    });
    const before = replica.timers().get("a")!;
    replica.versions.migrate(2, false, createContext(2, to));
    expect(
      replica
        .timers()
        .all()
        .map(({ key }) => key),
    ).toEqual(order);
    expect(replica.timers().get("a")).toEqual({ ...before, command: '{"type":"letter"}' });
  },
);

test("a migration cannot enqueue a job that it has canceled, unless it replays cluster version 6", () => {
  const replica = createShop(separateJobs, ({ cancel, enqueue }) => {
    cancel("a");
    enqueue("a", { type: "letter" });
  });
  const migrate = (version: number) =>
    replica.versions.migrate(2, false, createContext(2, version));
  expect(() => migrate(jobIds)).toThrow('convert the job "a" with enqueue alone');
  migrate(separateJobs);
  expect(replica.timers().get("a")!.command).toBe('{"type":"letter"}');
});

test("in one switch, a later migration may use the key of a job that an earlier one has canceled", () => {
  const second = upgradeWith(({ cancel }) => cancel("a"));
  const third = defineStateMachine({
    ...shop,
    version: 3,
    previous: second,
    migrate: (state: object, { enqueue }: MigrationContext<Command>) => (
      enqueue("a", { type: "letter" }),
      state
    ),
  });
  const replica = createReplica(third);
  replica.versions.begin(1);
  replica.apply(encodeValue({ type: "order", keys: ["a", "b"] }), 1, createContext(1, jobIds));
  const { id } = replica.timers().get("a")!;
  replica.versions.migrate(3, false, createContext(2, jobIds));
  expect(
    replica
      .timers()
      .all()
      .map((job) => [job.key, job.id === id]),
  ).toEqual([
    ["b", false],
    ["a", false],
  ]);
});

test("a migration that converts a job which it has enqueued keeps that job's place", () => {
  const replica = createShop(jobIds, ({ enqueue }) => {
    for (const key of ["x", "y", "x"]) enqueue(key, { type: "mail" });
  });
  replica.versions.migrate(2, false, createContext(2, jobIds));
  expect(
    replica
      .timers()
      .all()
      .map(({ key }) => key),
  ).toEqual(["a", "b", "c", "x", "y"]);
});

test("a migration cannot pass a fourth argument to schedule, unless it replays cluster version 6", () => {
  const replica = createShop(separateJobs, ({ schedule, timeMs }) =>
    Reflect.apply(schedule, null, ["timer", timeMs + 1, { type: "mail" }, { repeat: true }]),
  );
  const migrate = (version: number) =>
    replica.versions.migrate(2, false, createContext(2, version));
  expect(() => migrate(jobIds)).toThrow("without a fourth argument");
  migrate(separateJobs);
  expect(replica.timers().first?.key).toBe("timer");
});
