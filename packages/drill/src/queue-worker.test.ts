/** Tests that a worker's claims and busy markers are not mistaken for its registration. */
import { expect, test } from "vitest";
import { prefixRange, singleKey } from "./keys.ts";
import { ScriptedCluster, put } from "./testing/script.ts";

const [OLD, NEW] = ["694d7a1b2c3d4e01", "694d7a1b2c3d4e02"];
const [REGISTRATION, TASK, CLAIM] = ["workers/7/address", "tasks/7", "claims/7"];

/** Returns a worker that has just registered and listed its tasks. */
function worker(): ScriptedCluster {
  const script = new ScriptedCluster();
  script.register(REGISTRATION, OLD);
  script.renew(OLD);
  script.read(prefixRange("tasks/"));
  return script;
}

function fail(script: ScriptedCluster): void {
  script.setFault("refuse");
  script.setFault();
}

function claim(script: ScriptedCluster, key: string): void {
  script.write([put(key, OLD)], { compared: [singleKey(key)] });
}

/** Deletes the keys in one transaction. */
function remove(script: ScriptedCluster, ...keys: readonly string[]): void {
  script.write(keys.map((key) => ({ ...put(key), deletes: true })));
}

const awaited = (script: ScriptedCluster): readonly string[] =>
  script.concerns().map((concern) => concern.awaited);

test.each([CLAIM, "busy", "workers/7/busy"])(
  "a worker may put and delete %s just after a failure, but must keep its registration",
  (key) => {
    const script = worker();
    fail(script);
    claim(script, key);
    expect(script.model.leases.lastingKeys(script.nowUs)).toMatchObject([{ key: REGISTRATION }]);
    remove(script, key);
    expect(script.concerns()).toEqual([]);
    remove(script, REGISTRATION);
    expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
  },
);

test.each([
  ["with its task", [[CLAIM, TASK]]],
  ["after its task", [[TASK], [CLAIM]]],
])("a claim from the steady state may be deleted %s just after a failure", (_title, writes) => {
  const script = worker();
  claim(script, CLAIM);
  fail(script);
  script.probe(TASK);
  for (const keys of writes) remove(script, ...keys);
  expect(script.concerns()).toEqual([]);
});

test("a worker may release the lock of a task that it has finished just after a failure", () => {
  const script = worker();
  fail(script);
  claim(script, `locks/7/${OLD}`);
  remove(script, TASK);
  remove(script, `locks/7/${OLD}`);
  expect(script.concerns()).toEqual([]);
});

test.each([
  ["has outlived an earlier task", ["tasks/6", TASK], 0],
  ["is deleted long after a task", [TASK], 2],
  ["is deleted after a key that is no task", ["details/7"], 0],
])("a registration that %s is reported as given up", (_title, keys, seconds) => {
  const script = worker();
  fail(script);
  for (const key of keys) remove(script, key);
  script.wait(seconds);
  remove(script, REGISTRATION);
  expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
});

test("a registration that is deleted with a task that is newer than it is reported as given up", () => {
  const script = worker();
  fail(script);
  script.probe(TASK, false, true);
  claim(script, CLAIM);
  remove(script, TASK, CLAIM, REGISTRATION);
  expect(awaited(script)).toEqual([`${REGISTRATION} to be registered again`]);
  expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
});

test.each([
  ["a claim from the steady state", CLAIM, false],
  ["a later busy marker", "busy", true],
])("a finished task excuses the loss of %s, but not of the registration", (_title, key, isLate) => {
  const script = worker();
  if (isLate) fail(script);
  claim(script, key);
  script.revoke(OLD);
  remove(script, TASK);
  expect(awaited(script)).toEqual([`${REGISTRATION} to be registered again`]);
  expect(script.kindsAfter(36)).toEqual(["registration-lost"]);
});

test("a lost busy marker from the steady state is no finding if the worker tries to delete it after its task", () => {
  const script = worker();
  claim(script, "busy");
  script.revoke(OLD);
  script.register(REGISTRATION, NEW);
  remove(script, TASK);
  script.write([], { method: "delete" });
  expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
});

test("an old key from after the steady state gets only a remark if it is deleted just after a failure", () => {
  const script = worker();
  fail(script);
  claim(script, "late");
  script.wait(16);
  fail(script);
  remove(script, "late");
  expect(script.concerns()).toMatchObject([{ doubt: { about: "intent" } }]);
});

test("a restarted worker may delete a key of the steady state that its predecessor had deleted on purpose", () => {
  const [first, second, steadyKeys] = [worker(), worker(), new Map<string, number>()];
  claim(first, "busy");
  first.model.leases.addToSteadyKeys(steadyKeys);
  for (const { model } of [first, second]) model.leases.setSteadyKeys(steadyKeys);
  remove(first, "busy");
  fail(second);
  claim(second, "busy");
  remove(second, "busy", REGISTRATION);
  expect(awaited(second)).toEqual([`${REGISTRATION} to be registered again`]);
});
