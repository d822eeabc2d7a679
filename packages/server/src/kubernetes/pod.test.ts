/** Tests how pods are mapped to addresses and members. */
import { expect, test } from "vitest";
import { ordinalAt, planPodStart, podOf } from "@raftarium/services/pod-membership";

const peers = [0, 1, 2].map((ordinal) => {
  return { id: ordinal + 1, address: `my-raft-${ordinal}.my-raft.demo.svc:7101` };
});

test("a pod's address is a configured peer's address with the pod's name substituted", () => {
  expect(podOf("my-raft-4", peers)).toEqual({
    name: "my-raft-4",
    set: "my-raft",
    ordinal: 4,
    address: "my-raft-4.my-raft.demo.svc:7101",
  });
  expect(() => podOf("other-0", peers)).toThrow("such as other-0.SERVICE:7101, got my-raft-0");
});

test("ordinalAt returns a pod's ordinal, and null for an address outside the StatefulSet", () => {
  const addresses = ["my-raft-12.my-raft:7101", "my-raft-x-1.my-raft:7101", "my-1.raft:7101", ""];
  expect(addresses.map((address) => ordinalAt(address, "my-raft"))).toEqual([12, null, null, null]);
});

test("a pod is found among the several addresses of a peer", () => {
  const lists = peers.map(({ id, address }) => ({ id, address: `10.0.0.${id}:7101,${address}` }));
  const pod = podOf("my-raft-1", lists);
  expect(pod.address).toBe("my-raft-1.my-raft.demo.svc:7101");
  const plan = planPodStart(pod, { peers: lists, join: false, bootstrap: true }, null, "empty");
  expect(plan).toMatchObject({ kind: "found", settings: { id: 2 }, isFirst: false });
});

test.each([
  ["an empty volume", {}, null, "empty", "found"],
  ["an empty volume and join: true", { join: true }, null, "empty", "join"],
  ["an empty volume and bootstrap: false", { bootstrap: false }, null, "empty", "join"],
  ["a founder's data and bootstrap: false", { bootstrap: false }, null, "used", "resume"],
  ["a removed member's data", {}, { id: null }, "used", "join"],
  ["a blank log", {}, null, "blank", "resume"],
  ["a blank log and join: true", { join: true }, null, "blank", "join"],
  ["a blank log and bootstrap: false", { bootstrap: false }, null, "blank", "join"],
] as const)("the start of the first pod with %s", (_, edits, known, volume, kind) => {
  const file = {
    peers: [{ id: 1, address: "db-0.db:7101" }],
    join: false,
    bootstrap: true,
    ...edits,
  };
  expect(planPodStart(podOf("db-0", file.peers), file, known, volume).kind).toBe(kind);
});

test.each([
  [
    "a joined pod has its own entry",
    "db-1",
    "a",
    false,
    { 1: "db-0.a:1" },
    { 1: "db-0.a:1", 3: "db-1.a:1" },
  ],
  [
    "a copied volume has the address of its new pod",
    "db-0",
    "a",
    false,
    { 1: "db-0.a:1", 3: "db-1.a:1" },
    { 3: "db-0.a:1" },
  ],
  [
    "members keep their pods in a renamed Service",
    "db-2",
    "b",
    false,
    { 1: "db-1.a:1", 2: "db-0.a:1" },
    { 1: "db-1.b:1", 2: "db-0.b:1", 3: "db-2.b:1" },
  ],
  [
    "a founder follows the file, except for a replaced member",
    "db-2",
    "b",
    true,
    { 1: "old-0.a:1", 4: "db-1.a:1" },
    { 1: "db-0.b:1", 3: "db-2.b:1", 4: "db-1.b:1" },
  ],
])("when node 3 resumes, %s", (_, name, service, isFounder, recorded, expected) => {
  const listed = [0, 1, 2].map((at) => ({ id: at + 1, address: `db-${at}.${service}:1` }));
  const file = { peers: listed, join: false, bootstrap: false };
  const known = { id: 3, peers: peersOf(recorded), isFounder };
  const plan = planPodStart(podOf(name, listed), file, known, "used");
  expect(plan).toMatchObject({ kind: "resume", settings: { peers: peersOf(expected) } });
});

function peersOf(addresses: Record<number, string>): typeof peers {
  return Object.entries(addresses).map(([id, address]) => ({ id: Number(id), address }));
}
