/** Tests the reference model against the real key-value state machine. */
import { bytesOf } from "@raftarium/bytes";
import { abandonEntry, createKv, encodeCommand } from "@raftarium/kv";
import type { Action } from "@raftarium/linearizability";
import { expect, test } from "vitest";
import { createRng } from "@raftarium/sim-environment/base/rng";
import { toActionResult, operationOf } from "../base/commands.ts";
import { ReferenceModel } from "./reference-model.ts";
import { sampleAction } from "../clients/workload.ts";

test("the reference model and the real state machine return the same results for random commands", () => {
  for (let seed = 1; seed <= 20; seed += 1) {
    const rng = createRng(seed);
    const kv = createKv();
    const model = new ReferenceModel();
    const lastSeen = new Map<string, string | null>();
    for (let index = 1; index <= 200; index += 1) {
      const action: Action = sampleAction(
        rng,
        { keyCount: 3, valueBytesMax: 8, readShare: 0, deleteShare: 0 },
        index,
        lastSeen,
      );
      const operation = operationOf(action, index, index % 3 === 0);
      const command = operation.kind === "range" ? null : encodeCommand(operation);
      model.apply(command === null ? null : action);
      if (command === null) continue;
      const { result } = kv.apply(command, index);
      expect(result.ok && toActionResult(result.response, action)).toEqual(model.resultAt(index));
      for (const key of ["k1", "k2", "k3"]) lastSeen.set(key, model.valueAt(key, index));
    }
  }
});

test("the reference model returns the value and revision at any earlier index", () => {
  const model = new ReferenceModel();
  model.apply({ kind: "put", key: "a", value: "1" });
  model.apply(null);
  model.apply({ kind: "delete", key: "a" });
  model.apply({ kind: "cas", key: "a", expected: null, value: "2", swapped: null });
  expect([0, 1, 2, 3, 4].map((index) => model.valueAt("a", index))).toEqual([
    null,
    "1",
    "1",
    null,
    "2",
  ]);
  expect([0, 1, 2, 3, 4].map((index) => model.revisionAt(index))).toEqual([1, 2, 2, 3, 4]);
});

test.each([
  ["keeps the holder's key", 1n, "revision 4: m/1=v, m/2=v"],
  ["deletes a waiter's key", 2n, "revision 5: m/1=v"],
])("in the reference model, the cleanup of a repeated Lock call %s", (_, lease, state) => {
  const model = new ReferenceModel();
  for (const id of [1n, 2n]) model.applyLeased({ kind: "lease-grant", id, ttl: 10 });
  for (const id of [1n, 2n, lease])
    model.applyLeased({ kind: "put", key: bytesOf(`m/${id}`), value: bytesOf("v"), lease: id });
  const entry = {
    key: bytesOf(`m/${lease}`),
    lease,
    createRevision: 1 + Number(lease),
    modRevision: 4,
  };
  model.applyLeased(abandonEntry(entry, true)!);
  expect(model.stateText()).toBe(state);
});
