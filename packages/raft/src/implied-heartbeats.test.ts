/** Tests how the core treats the heartbeats that a slowly arriving message implies. */
import { expect, test } from "vitest";
import { Driver, leader, messages, only, optionsFor, recovered } from "../test/driver.ts";
import { read, ready } from "../test/reads.ts";
import { chunk, data, metadata, ONE_CHUNK_AT_FIRST } from "../test/snapshots.ts";
import { append, appendResponse } from "./testing/messages.ts";

const heartbeat = (term: number) => append(term, [0, 0], [], { implied: true });
const response = (term: number) => appendResponse(term, { heartbeat: true, implied: true });
const LONG_TICKS = 500;

test("a follower keeps an incomplete snapshot for as long as the next chunk is arriving", () => {
  const node = new Driver(optionsFor(2));
  node.receive(1, chunk(metadata(10, 4), 0, 4));
  for (let tick = 0; tick < LONG_TICKS; tick += 1) {
    const sent = messages(node.receive(1, heartbeat(5)), "append-entries-response");
    expect(sent).toMatchObject([response(5)]);
    expect(only(node.tick(), "drop-snapshot")).toEqual([]);
  }
  // The messages of a later leader do not keep it.
  for (let tick = 0; tick < LONG_TICKS; tick += 1) {
    node.receive(3, heartbeat(6));
    node.tick();
  }
  expect(only(node.effects, "drop-snapshot")).toHaveLength(1);
});

test("a leader resends a chunk only after the peer has stopped receiving it", () => {
  const start = recovered(5, [], { snapshot: metadata(10, 4) });
  const node = new Driver(optionsFor(1, { recovered: start, ...ONE_CHUNK_AT_FIRST })).lead(3);
  node.receive(2, appendResponse(6, { success: false, rejectedIndex: 10 }));
  node.step({ kind: "snapshot-chunk", to: 2, snapshotIndex: 10, offset: 0, data, done: false });
  for (let tick = 0; tick < LONG_TICKS; tick += 1) {
    node.receive(2, response(6));
    expect(only(node.tick(), "read-snapshot-chunk")).toEqual([]);
  }
  node.tick(5);
  node.acknowledge(2, 0);
  expect(only(node.tick(9), "read-snapshot-chunk")).toMatchObject([{ offset: 0 }]);
});

test("the responses keep a leader in office, but neither renew its lease nor confirm a read", () => {
  const node = leader({ leaseReads: true, checkQuorum: true });
  for (let tick = 0; tick < LONG_TICKS; tick += 1) {
    node.tick();
    node.receive(2, response(1));
  }
  read(node, 1);
  node.receive(2, response(1));
  expect(node.raft.status().role).toBe("leader");
  expect(ready(node)).toEqual([]);
});
