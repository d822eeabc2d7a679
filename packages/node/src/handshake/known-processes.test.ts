/** Tests which earlier processes with a node's id can make its handshake fail. */
import type { ProcessHello } from "./known-processes.ts";
import { expect, test } from "vitest";
import { KnownProcesses } from "./known-processes.ts";

const REGISTERED_ID = 102;
const REGISTERED = { clusterId: 1, targetDirectoryId: REGISTERED_ID };
const UNREGISTERED = { clusterId: 1, targetDirectoryId: 0 };

function hello(incarnation: number, address: string, directoryId: number): ProcessHello {
  const sender = { address, directoryId, clusterId: 1, targetDirectoryId: 0 };
  return { source: 2, incarnation, instance: 1000 + incarnation, sender };
}

test.each([
  ["is rejected after a later start at its address", "two:1", REGISTERED_ID, false],
  ["is accepted after a copy that also listens on all interfaces", ":1", REGISTERED_ID, true],
  ["is accepted after a process with another directory", "two:1", 999, true],
])("a member %s", (_, address, directoryId, isAccepted) => {
  const known = new KnownProcesses();
  known.remember(hello(5, address, directoryId), REGISTERED);
  expect(known.checkHello(hello(2, address, REGISTERED_ID), false) === null).toBe(isAccepted);
});

test("a second process with the same incarnation is rejected only while the first is connected", () => {
  const known = new KnownProcesses();
  const first = hello(5, "two:1", REGISTERED_ID);
  known.remember(first);
  expect(known.checkHello({ ...first, instance: 1 }, true)).toContain("another process");
  expect(known.checkHello({ ...first, instance: 1 }, false)).toBeNull();
});

test("a directory that was lost before its registration does not lock out the next one", () => {
  const known = new KnownProcesses();
  known.remember(hello(5, "two:1", 999));
  expect(known.checkHello(hello(1, "two:1", REGISTERED_ID), false)).toBeNull();
});

test.each([
  ["another cluster", 7, UNREGISTERED],
  ["a directory that is registered as another since", 0, REGISTERED],
])("a connected process of %s does not lock out the member", (_, clusterId, expected) => {
  const known = new KnownProcesses();
  const { sender, ...process } = hello(5, "two:1", 999);
  const foreign = { ...process, sender: { ...sender!, clusterId } };
  const own = hello(2, "two:1", REGISTERED_ID);
  known.remember(foreign, UNREGISTERED);
  expect(known.checkHello(own, true, expected)).toBeNull();
  known.remember(own, expected);
  expect(known.checkHello(foreign, true, expected)).toContain("another process");
});
