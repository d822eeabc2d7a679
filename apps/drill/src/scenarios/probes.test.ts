/** Tests which key a probe write chooses, and the note about created keys. */
import { createRouterTransport } from "@connectrpc/connect";
import { KV } from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import { chooseProbeKey, ProbeWriter, type ExistingKey } from "./probes.ts";

const RANGE = { key: "app/", rangeEnd: "app0" };
const NONE = { locks: [], reserved: [] };

function existing(key: string, modRevision: number, isLeased = false): ExistingKey {
  return { key, modRevision, isLeased };
}

test("a probe rewrites the least recently written key without a lease", () => {
  const keys = [existing("app/a", 1, true), existing("app/b", 9), existing("app/c", 5)];
  expect(chooseProbeKey(RANGE, keys, NONE)).toEqual({ key: "app/c", exists: true });
  expect(chooseProbeKey(RANGE, keys.slice(0, 1), NONE)).toEqual({ key: "app/a", exists: true });
});

test.each([
  [RANGE, "app/raftarium-drill-probe"],
  [{ key: "flag", rangeEnd: "" }, "flag"],
  [{ key: "\0", rangeEnd: "\0" }, "raftarium-drill-probe"],
  [{ key: "a", rangeEnd: "ab" }, "a"],
])("a probe creates a key inside the empty range %j", (range, key) => {
  expect(chooseProbeKey(range, [], NONE)).toEqual({ key, exists: false });
});

test("a probe write neither rewrites a lock key nor creates a key in a range where the program had a leased key", () => {
  const lock = { key: "app/leader", rangeEnd: "" };
  const avoided = { locks: [lock], reserved: [lock] };
  expect(chooseProbeKey(RANGE, [existing("app/leader", 1, true)], avoided)).toBeNull();
  expect(chooseProbeKey(RANGE, [], avoided)).toBeNull();
});

test("the note for a failed restart names each created key, and the options that avoid it", async () => {
  const transport = createRouterTransport(({ service }) => {
    service(KV, { range: () => ({}), txn: () => ({ succeeded: true, header: {} }) });
  });
  const prober = new ProbeWriter(() => transport, { writesProbes: true });
  expect(prober.describeCreatedKeys()).toBeUndefined();
  for (const range of [RANGE, { key: "flag", rangeEnd: "" }])
    await prober.probe({ range, noPut: false, noDelete: false }, NONE, []);
  expect(prober.describeCreatedKeys()).toMatch(
    /created app\/raftarium-drill-probe, flag to probe .* --setup, .* --probe-value/,
  );
});
