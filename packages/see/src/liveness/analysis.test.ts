/** Tests that the progress analysis names the link that broke, and that it blames no delay. */
import { spansToText } from "@raftarium/narration";
import { describe, expect, test } from "vitest";
import type { LivenessProblem, Run } from "../run.ts";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

/** Prints one round of a run. Rounds count from 1. */
type Round = (cluster: PrintedCluster, round: number) => void;

const ROUND_US = 250_000;
const SERVICE = { service: true, applies: true };
const ENTRY = [1, "x"] as const;

function print(each: Round, { rounds = 16, lateUs = 0 } = {}): string {
  const cluster = new PrintedCluster();
  for (let round = 1; round <= rounds; round += 1) {
    each(cluster, round);
    cluster.wait(ROUND_US);
    cluster.print("tick", 0, { lateUs, applies: true });
  }
  return cluster.text;
}

function runOf(text: string, end = "--- FAIL: TestOne (4s)"): Run {
  return runsOf(`=== RUN   TestOne\n${text}${end}\n`)[0]!;
}

function namesIn(text: string, end?: string): readonly string[] {
  return runOf(text, end).findings.map(({ name }) => name);
}

function campaign(cluster: PrintedCluster, node: number, term: number): void {
  cluster.state(node, { role: "Candidate", term, vote: node });
}

function askForVotes(cluster: PrintedCluster, Term: number, VoteGranted: boolean): void {
  for (const voter of [1, 2]) {
    cluster.send(0, voter, { Term, LastLogIndex: 0, LastLogTerm: 0 });
    cluster.state(voter, { term: Term, ...(VoteGranted && { vote: 0 }) });
    cluster.send(voter, 0, { Term, VoteGranted });
  }
}

/** Prints an AppendEntries from node 0 to node 1, and the reply unless `Success` is null. */
function append(
  cluster: PrintedCluster,
  PrevLogIndex: number,
  Success: boolean | null,
  { Term = 1, LeaderCommit = 0, replyTerm = 0 } = {},
): void {
  const message = {
    Term,
    PrevLogIndex,
    PrevLogTerm: Math.min(1, PrevLogIndex),
    Entries: [],
    LeaderCommit,
  };
  cluster.print("send", 0, { to: 1, message, at: "raft.go:7" });
  cluster.print("got", 1, { from: 0, message });
  if (Success !== null) cluster.send(1, 0, { Term: replyTerm || Term, Success });
}

/** Elects node 0 first, and gives nodes 0 and 1 logs of these lengths. */
function led(lengths: readonly number[], each: Round): Round {
  return (cluster, round) => {
    if (round === 1) cluster.elect(0, 1, [1, 2]);
    for (const [node, length] of lengths.entries())
      cluster.state(node, { log: Array.from({ length }, () => ENTRY) });
    each(cluster, round);
  };
}

function block(holder: string): Round {
  const lines = { at: "raft.go:1", holderAt: "raft.go:2", waiters: { "raft.go:3": 2 } };
  return (cluster, round) => {
    if (round === 1) cluster.print("blocked", 1, { heldUs: 0, holder, ...lines });
  };
}

const STALLS: Readonly<Record<LivenessProblem, Round>> = {
  deadlock: block("chan send"),
  "lock held": block("rpc"),
  "silent node": led([], (cluster) => append(cluster, 0, null)),
  "no timeout": () => {},
  "runaway term": (cluster, round) => {
    for (let step = 0; step < 4; step += 1) campaign(cluster, 0, round * 4 + step);
    for (const voter of [1, 2])
      cluster.send(0, voter, { Term: round * 4 + 3, LastLogIndex: 0, LastLogTerm: 0 }, false);
  },
  "missing vote requests": (cluster, round) => campaign(cluster, 0, round),
  "refused votes": (cluster, round) => {
    campaign(cluster, 0, round);
    askForVotes(cluster, round, false);
  },
  "split votes": (cluster, Term) => {
    for (const node of [0, 1, 2]) campaign(cluster, node, Term);
    for (const node of [0, 1, 2]) {
      for (const voter of [(node + 1) % 3, (node + 2) % 3]) {
        cluster.send(node, voter, { Term, LastLogIndex: 0, LastLogTerm: 0 });
        cluster.send(voter, node, { Term, VoteGranted: false });
      }
    }
  },
  "uncounted votes": (cluster, round) => {
    campaign(cluster, 0, round);
    askForVotes(cluster, round, true);
  },
  "stale leader": led([], (cluster) => {
    cluster.state(1, { term: 2, vote: -1 });
    append(cluster, 0, false, { replyTerm: 2 });
  }),
  "stale term": (cluster, round) => {
    if (round === 1) cluster.elect(0, 1, [2]);
    append(cluster, 0, false);
  },
  "silent leader": (cluster, round) => cluster.elect(round % 2, round, [1 - (round % 2), 2]),
  "needless election": (cluster, round) => {
    const [node, leader, Term] = [round % 2, 1 - (round % 2), round - 1];
    for (let beat = 0; beat < (round === 1 ? 0 : 2); beat += 1) {
      cluster.send(leader, node, { Term, PrevLogIndex: 0, PrevLogTerm: 0, Entries: [] });
      cluster.send(node, leader, { Term, Success: true });
    }
    cluster.elect(node, round, [leader, 2]);
  },
  "needless step-down": (cluster, Term) => {
    if (Term > 1) append(cluster, 0, true, { Term: Term - 1 });
    cluster.elect(0, Term, [1, 2]);
  },
  "refused entries": led([2, 1], (cluster) => append(cluster, 1, false)),
  "left behind": led([5], (cluster) => append(cluster, 5, false)),
  "slow backtracking": led([50], (cluster, round) => append(cluster, 50 - round, false)),
  "repeated snapshot": led([9], (cluster) => {
    cluster.send(0, 1, { Term: 1, LastIncludedIndex: 9, LastIncludedTerm: 1 });
    cluster.send(1, 0, { Term: 1 });
  }),
  "unsent entries": led([1], (cluster) => append(cluster, 0, true)),
  "missing commit": led([1, 1], (cluster) => append(cluster, 1, true)),
  "commit not propagated": led([1, 1], (cluster) => {
    cluster.state(0, { commit: 1 });
    append(cluster, 1, true, { LeaderCommit: 1 });
  }),
  "unread applyCh": led([1, 1], (cluster) => {
    append(cluster, 1, true, { LeaderCommit: 1 });
    for (const node of [0, 1]) cluster.state(node, { commit: 1 });
    cluster.print("tick", 1, { ...SERVICE, received: 0, sending: true });
  }),
  "missing apply": led([1, 1], (cluster) => {
    append(cluster, 1, true, { LeaderCommit: 1 });
    for (const node of [0, 1]) cluster.state(node, { commit: 1 });
  }),
};

describe.each(Object.entries(STALLS))("%s", (name, round) => {
  test("is the only explanation of a failed test, and is not reported for a passed one", () => {
    expect(namesIn(print(round))).toEqual([name]);
    expect(namesIn(print(round), "--- PASS: TestOne (4s)")).toEqual([]);
  });

  test("is not reported if it was brief, or if the host was paused", () => {
    expect(namesIn(print(round, { rounds: 2 }))).toEqual([]);
    const paused = runOf(print(round, { lateUs: 2 * ROUND_US }));
    expect(paused.findings).toEqual([]);
    expect(paused.ending).toContain("The host delayed the test");
  });
});

test("a deadlock names the holder's lines and the waiters", () => {
  expect(spansToText(runOf(print(STALLS.deadlock)).findings[0]!.sentence)).toBe(
    "Node 1 has held its lock for the last 4.0 s. The goroutine that took it at raft.go:1 waits to send on a channel at raft.go:2. Goroutines that wait for it: 2 at raft.go:3.",
  );
});

test("an election right after a snapshot gets advice about InstallSnapshot", () => {
  const text = print(STALLS["needless election"])
    .replaceAll(
      '"PrevLogIndex":0,"PrevLogTerm":0,"Entries":[]',
      '"LastIncludedIndex":0,"LastIncludedTerm":0',
    )
    .replaceAll(',"Success":true', "");
  expect(runOf(text).findings).toMatchObject([
    { name: "needless election", cause: expect.stringContaining("InstallSnapshot") },
  ]);
});

test("the steps of slow backtracking show nextIndex falling, and the line that sends it", () => {
  const [finding] = runOf(print(STALLS["slow backtracking"])).findings;
  expect(finding?.steps.slice(-3).map(({ label }) => label)).toEqual(["36", "35", "no"]);
  expect(finding?.source?.lines).toBe("raft.go:7");
});

test.each(["role", "term"])("a missing timeout names the line that changed the %s", (part) => {
  const text = print((cluster, round) => {
    if (round > 1) return;
    campaign(cluster, 0, 1);
    for (const voter of [1, 2])
      cluster.send(0, voter, { Term: 1, LastLogIndex: 0, LastLogTerm: 0 });
    cluster.print("state", 2, { role: "Follower", term: 1, vote: 0, at: { [part]: "raft.go:1" } });
    cluster.print("send", 2, { to: 0, message: { Term: 1, VoteGranted: true }, at: "raft.go:2" });
  });
  expect(runOf(text).findings).toMatchObject([
    { name: "no timeout", source: { lines: "raft.go:1" } },
  ]);
});

test("uncounted votes are explained if each reply carries the voter's previous term", () => {
  const text = print((cluster, Term) => {
    campaign(cluster, 0, Term);
    cluster.send(0, 1, { Term, LastLogIndex: 0, LastLogTerm: 0 });
    cluster.state(1, { term: Term, vote: 0 });
    cluster.send(1, 0, { Term: Term - 1, VoteGranted: true });
  });
  expect(namesIn(text)).toEqual(["uncounted votes"]);
});

test("a pause is not blamed on the nodes if the test ends before the tracer reports it", () => {
  const cluster = new PrintedCluster();
  cluster.print("tick", 0, { lateUs: 0 });
  cluster.wait(16 * ROUND_US);
  cluster.print("stop", 0, {});
  const run = runOf(cluster.text);
  expect(run.findings).toEqual([]);
  expect(run.ending).toContain("The host delayed the test");
});

test("fast backtracking that has not finished is not explained", () => {
  const run = runOf(
    print(led([200], (cluster, round) => append(cluster, 200 - 10 * round, false))),
  );
  expect(run.findings).toEqual([]);
  expect(run.ending).toBe("At the end, nodes 0 and 1 were connected, and node 0 led term 1.");
});

test("a leader is not blamed for acknowledgments that never arrived", () => {
  const lost = print(STALLS["missing commit"]).replaceAll(/^.*"got".*"Success".*\n/gm, "");
  expect(namesIn(lost)).toEqual([]);
});

const withoutTracer = (text: string): string => text.replaceAll(/^.*"tick".*\n/gm, "");

test("without timestamps, repeated rejections are still explained", () => {
  const text = withoutTracer(print(STALLS["left behind"], { rounds: 25 }));
  expect(namesIn(text.replaceAll(/"us":\d+,/g, ""))).toEqual(["left behind"]);
});

test("without the tracer, a long silence before the test's timeout is a deadlock", () => {
  const text = withoutTracer(print(led([], (cluster) => append(cluster, 0, true))));
  expect(namesIn(text, "panic: test timed out after 10m0s")).toEqual(["deadlock"]);
  expect(namesIn(text, "panic: test timed out after 4s")).toEqual([]);
});

test("a doubt does not hide the stall of a failed test, and no other run gets one", () => {
  const text = `${print(STALLS["missing commit"])}{"raft":"doubt","node":1,"reason":"a lost vote"}\n`;
  expect(runOf(text)).toMatchObject({
    findings: [
      { name: "missing commit", cause: expect.stringContaining("inconclusive: a lost vote") },
    ],
    skipped: [{ reason: "a lost vote" }],
  });
  expect(namesIn(text, "--- PASS: TestOne (4s)")).toEqual([]);
  expect(namesIn(text, "")).toEqual([]);
});

test.each([
  { lengths: [1, 1], commit: 0, isWaiting: true },
  { lengths: [1, 1], commit: 1, isWaiting: false },
  { lengths: [1, 0], commit: 0, isWaiting: false },
])(
  "a new leader waits under section 5.4.2 only for an uncommitted entry on a majority: %j",
  ({ lengths, commit, isWaiting }) => {
    const reelect = led(lengths, (cluster) => {
      cluster.state(0, { commit });
      if (commit > 0) cluster.print("applied", 0, { index: 1, command: "x" });
      cluster.elect(0, 2, [1, 2]);
    });
    const run = runOf(
      print((cluster, round) =>
        round === 1 ? reelect(cluster, round) : append(cluster, 1, lengths[1] === 1, { Term: 2 }),
      ),
    );
    expect(run).toMatchObject({ findings: [], isLeaderWaiting: isWaiting });
    expect(run.ending.includes("Keep that term check")).toBe(isWaiting);
  },
);

test.each([
  ["missing commit", 0],
  ["commit not propagated", 1],
] as const)("%s is not reported if node %i has applied the entry", (name, node) => {
  const applied = `{"raft":"applied","node":${node},"index":1,"command":"x"}\n`;
  expect(namesIn(print(STALLS[name]) + applied)).not.toContain(name);
});

describe("under a service", () => {
  const ticks = (fields: (round: number) => object): string =>
    print(
      led([], (cluster, round) => {
        append(cluster, 0, true);
        cluster.print("tick", 1, { ...SERVICE, ...fields(round) });
      }),
    );

  test.each([
    [{ sending: true }, "Raft waits to send"],
    [{ queued: 2 }, "Raft has put 2 messages into the buffer of applyCh"],
  ])("applyCh is unread only if the service receives nothing: %o", (backlog, text) => {
    const [finding] = runOf(ticks(() => ({ ...backlog, received: 0 }))).findings;
    expect(spansToText(finding!.sentence)).toContain(`${text}, but your service does not receive.`);
    expect(namesIn(ticks((received) => ({ ...backlog, received })))).toEqual([]);
  });

  test("a failure without a finding names what was not checked, unless output was skipped", () => {
    const text = ticks(() => ({}));
    expect(runOf(text).ending).toContain(
      "No checked rule of Raft was broken in this run. Not checked: your service, and whether your Raft keeps its snapshots intact and is fast enough.",
    );
    expect(runOf(`${text}{"raft":"doubt","node":1}\n`).ending).not.toContain("No checked rule");
  });
});

describe("a panic", () => {
  const failure = "--- FAIL: TestOne (4s)";
  const stack = `
goroutine 34 [running]:
math/rand.Intn(0x0)
\t/go/src/math/rand/rand.go:180 +0x18
lab/raft.raftariumLock.Unlock(...)
\t/my lab/raft/raftarium_locks.go:46
lab/raft.(*Raft).termAt(...)
\t/my lab/raft/raft.go:93
lab/raft.(*Raft).AppendEntries(0x1)
\t/my lab/raft/raft.go:210 +0x42a
`;

  test.each([
    [`panic: no entry${stack}FAIL\tlab/raft\t0.6s`, "no entry"],
    [`${failure}\npanic: no entry [recovered]${stack}`, "no entry"],
    [`fatal error: concurrent map writes${stack}${failure}`, "concurrent map writes"],
    [`panic: (runtime.boundsError) 0x1${stack}`, "index or slice bounds out of range"],
  ])("is reported with its message and the program's line: %#", (end, message) => {
    const { findings } = runOf(new PrintedCluster().text, end);
    expect(findings.map(({ sentence }) => spansToText(sentence))).toEqual([
      `The program panicked at raft.go:93 (called from raft.go:210): ${message}.`,
    ]);
  });

  test.each([
    [[1], "Node 1 panicked at raft.go:93 (called from raft.go:210): no entry."],
    [[1, 0], "no entry. The processes of nodes 0 and 1 crashed."],
  ])("names the nodes whose processes have crashed: %j", (nodes, text) => {
    const stops = nodes.map((node) => `{"raft":"stop","node":${node},"crashed":true}\n`).join("");
    const end = `panic: no entry${stack}${stops}{"raft":"stop","node":2}\n${failure}`;
    const [finding] = runOf(new PrintedCluster().text, end).findings;
    expect(spansToText(finding!.sentence)).toContain(text);
  });

  test("shows its node as crashed", () => {
    const healths: string[] = [];
    runsOf(`${new PrintedCluster().text}{"raft":"stop","node":1,"crashed":true}\n`, {
      onObservation: ({ body }) => body.kind === "health-changed" && healths.push(body.health),
    });
    expect(healths).toEqual(["crashed"]);
  });

  test.each([
    ["lab/raft.raftariumDescribe(0x1)", "nil map", true],
    ["lab/raft.(*raftariumNode).handle.func2()", "nil map", true],
    ["lab/raft.raftariumDescribe(0x1)", "stack overflow", false],
    [
      "lab/labrpc.(*ClientEnd).Call(0x0)\n\t/labrpc.go:9\nlab/raft.raftariumEnd.Call()",
      "nil",
      false,
    ],
  ])("is our defect only if it arises in the tracer's own logic: %#", (call, message, isOurs) => {
    const end = `panic: ${message}${stack.replace("lab/raft.raftariumLock.Unlock(...)", call)}`;
    const run = runOf(new PrintedCluster().text, end);
    expect([run.skipped.length, run.findings.length]).toEqual(isOurs ? [1, 0] : [0, 1]);
  });

  test.each([
    `panic: nil map${stack.replace("raftariumLock.Unlock", "raftariumDescribe")}`,
    '{"raft":"doubt","node":0,"about":"tracer","reason":"nil map"}',
  ])("of the tracer leaves earlier violations standing: %#", (end) => {
    const cluster = new PrintedCluster();
    for (const node of [0, 1]) cluster.state(node, { role: "Leader", term: 1, vote: node });
    const run = runOf(cluster.text, end);
    expect(verdictOf([run])).toBe("violation");
    expect(run.skipped).toMatchObject([{ reason: "Raftarium's tracer panicked: nil map" }]);
  });

  test.each([
    [`panic: no entry${stack}${failure}`, "panic"],
    [`panic: only printed\n${failure}`, "missing commit"],
    [`${failure}\n=== RUN   TestTwo\npanic: no entry${stack}`, "missing commit"],
  ])("replaces the stall only if it has ended a process of that test: %#", (end, name) => {
    expect(namesIn(print(STALLS["missing commit"]), end)).toEqual([name]);
  });
});

test("a request that is printed just before the candidate's state is not missing", () => {
  const text = print((cluster, Term) => {
    for (const voter of [1, 2])
      cluster.send(0, voter, { Term, LastLogIndex: 0, LastLogTerm: 0 }, false);
    campaign(cluster, 0, Term);
  });
  expect(namesIn(text)).toEqual([]);
});
