/** Tests the reader on the output of a small, well-formed cluster. */
import { createFold, nodeById, type Observation } from "@raftarium/observer";
import { expect, test } from "vitest";
import { createReader } from "./reader.ts";

/**
 * Output of one test with three nodes numbered from 0. Node 2 is elected and stores two commands.
 */
const ELECTED = `=== RUN   TestAgree
{"raft":"start","node":0,"peers":[1,2],"us":10}
{"raft":"state","node":0,"role":"Follower","term":0,"vote":-1,"commit":0,"us":11}
{"raft":"start","node":1,"peers":[0,2],"us":12}
{"raft":"state","node":1,"role":"Follower","term":0,"vote":-1,"commit":0,"us":13}
{"raft":"start","node":2,"peers":[0,1],"us":14}
{"raft":"state","node":2,"role":"Follower","term":0,"vote":-1,"commit":0,"us":15}
timer of 2 ran out
{"raft":"state","node":2,"role":"Candidate","term":1,"vote":2,"commit":0,"us":200}
{"raft":"send","node":2,"to":0,"message":{"Term":1,"CandidateId":2,"LastLogIndex":-1,"LastLogTerm":-1},"us":201}
{"raft":"got","node":0,"from":2,"message":{"Term":1,"CandidateId":2,"LastLogIndex":-1,"LastLogTerm":-1},"us":300}
{"raft":"state","node":0,"role":"Follower","term":1,"vote":2,"commit":0,"us":301}
{"raft":"send","node":0,"to":2,"message":{"Term":1,"VoteGranted":true},"us":302}
{"raft":"got","node":2,"from":0,"message":{"Term":1,"VoteGranted":true},"us":400}
{"raft":"state","node":2,"role":"Leader","term":1,"vote":2,"commit":0,"us":401}
{"raft":"state","node":2,"role":"Leader","term":1,"vote":2,"commit":2,"from":1,"log":[[1,"x=1"],[1,{"y":2}]],"us":500}
--- PASS: TestAgree (0.01s)
`;

function readAll(text: string) {
  const observations: Observation[] = [];
  const reader = createReader({ onObservation: (observation) => observations.push(observation) });
  reader.read(text);
  reader.end();
  const fold = createFold();
  for (const observation of observations) fold.apply(observation);
  return { runs: reader.runs(), observations, view: fold.snapshot() };
}

test("start, state, send and got events yield roles, votes, logs and messages", () => {
  const { runs, view } = readAll(ELECTED);
  expect(runs).toMatchObject([
    {
      name: "TestAgree",
      outcome: "passed",
      nodes: [
        { nodeId: 1, name: "0" },
        { nodeId: 2, name: "1" },
        { nodeId: 3, name: "2" },
      ],
      findings: [],
      skipped: [],
      printedCount: 1,
      countsFromZero: true,
    },
  ]);
  expect(nodeById(view, 3)).toMatchObject({
    role: "leader",
    term: 1,
    votedFor: 3,
    commitIndex: 2,
    entries: [
      { index: 1, term: 1, description: "x=1" },
      { index: 2, term: 1, description: '{"y":2}' },
    ],
  });
  expect(nodeById(view, 1)).toMatchObject({ role: "follower", term: 1, votedFor: 3 });
  expect(view.receivedCount).toBe(2);
  expect(view.lostCount).toBe(0);
});

test("the runs do not depend on how the text is split into chunks", () => {
  const reader = createReader();
  for (const character of ELECTED) reader.read(character);
  reader.end();
  expect(reader.runs()).toEqual(readAll(ELECTED).runs);
});

test("two leaders in one term are reported with the time and line number", () => {
  const second =
    '{"raft":"state","node":1,"role":"Leader","term":1,"vote":1,"commit":0,"us":600}\n';
  const { runs, view } = readAll(ELECTED.replace("--- PASS", `${second}--- FAIL`));
  expect(runs[0]).toMatchObject({
    outcome: "failed",
    findings: [{ kind: "promise", name: "election safety", atUs: 600, line: 17 }],
  });
  expect(view.violations).toHaveLength(1);
});

test("the only option emits the observations of a single run", () => {
  const all = `${ELECTED}${ELECTED.replaceAll("TestAgree", "TestOther")}`;
  const runIds: number[] = [];
  const reader = createReader({
    only: 2,
    onObservation: (_observation, runId) => runIds.push(runId),
    onPrinted: (_line, runId) => runIds.push(runId),
  });
  reader.read(all);
  reader.end();
  expect(new Set(runIds)).toEqual(new Set([2]));
  expect(reader.runs()[1]).toEqual(readAll(all).runs[1]);
});

test("a stopped node is shown as running after it restarts", () => {
  const text = `{"raft":"start","node":1,"peers":[2],"life":1}
{"raft":"state","node":1,"role":"Leader","term":1,"vote":1,"commit":0}
{"raft":"state","node":1,"role":"Dead","term":1,"vote":1,"commit":0}
`;
  expect(nodeById(readAll(text).view, 1)).toMatchObject({ health: "stopped" });
  const again = `{"raft":"start","node":1,"peers":[2],"life":2}
{"raft":"state","node":1,"role":"Follower","term":1,"vote":1,"commit":0}
`;
  expect(nodeById(readAll(text + again).view, 1)).toMatchObject({ health: "running" });
});
