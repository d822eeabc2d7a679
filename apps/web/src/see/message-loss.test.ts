/** Tests for the inference of message losses. */
import { createReader } from "@raftarium/see";
import type { Observation } from "@raftarium/observer";
import { expect, test } from "vitest";
import { withDroppedMessages } from "./message-loss.ts";

/** Two messages arrive after 100 µs, one never arrives, and one is sent as the run ends. */
const TEXT = `{"raft":"state","node":1,"role":"Leader","term":1,"vote":1,"commit":0,"us":1}
{"raft":"send","node":1,"to":2,"message":{"Term":1,"Entries":[],"PrevLogIndex":1},"us":1000}
{"raft":"got","node":2,"from":1,"message":{"Term":1,"Entries":[],"PrevLogIndex":1},"us":1100}
{"raft":"send","node":1,"to":2,"message":{"Term":1,"Entries":[],"PrevLogIndex":2},"us":2000}
{"raft":"send","node":1,"to":2,"message":{"Term":1,"Entries":[],"PrevLogIndex":3},"us":3000}
{"raft":"got","node":2,"from":1,"message":{"Term":1,"Entries":[],"PrevLogIndex":3},"us":3100}
{"raft":"send","node":1,"to":2,"message":{"Term":1,"Entries":[],"PrevLogIndex":4},"us":900000}
`;

test("a message that never arrived is marked as lost, unless it was sent as the run ended", () => {
  const printed: Observation[] = [];
  const reader = createReader({ onObservation: (observation) => printed.push(observation) });
  reader.read(TEXT);
  reader.end();
  const all = withDroppedMessages(printed);
  const lost = all.flatMap(({ timeUs, body }) =>
    body.kind === "message-dropped" ? [[timeUs - body.sentAtUs, body.message.prevLogIndex]] : [],
  );
  expect(lost).toEqual([[100, 2]]);
  expect(all.map(({ timeUs }) => timeUs)).toEqual(
    all.map(({ timeUs }) => timeUs).toSorted((a, b) => a - b),
  );
});
