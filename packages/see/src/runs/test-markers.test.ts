/** Tests how the output of each supported test runner is divided into runs. */
import { expect, test } from "vitest";
import { PrintedCluster, runsOf } from "../testing/cluster.ts";
import { verdictOf } from "../verdict.ts";

function nodes(count = 3): string {
  const cluster = new PrintedCluster(count);
  cluster.elect(0, 1, [1]);
  return cluster.text;
}

const runs = (text: string) => runsOf(text).map(({ name, outcome }) => `${name} ${outcome ?? "-"}`);

test("go test -v: subtests get the outcomes that are printed at the end", () => {
  const text = `=== RUN   TestAll
=== RUN   TestAll/one
${nodes()}=== RUN   TestAll/two
${nodes()}--- FAIL: TestAll (0.20s)
    --- PASS: TestAll/one (0.10s)
    --- FAIL: TestAll/two (0.10s)
=== RUN   TestOther
${nodes()}--- PASS: TestOther (0.01s)
ok  	raft	1.961s
`;
  expect(runs(text)).toEqual(["TestAll/one passed", "TestAll/two failed", "TestOther passed"]);
});

test("go test -json: lines that were split into chunks are reassembled", () => {
  const output = (Output: string): string =>
    `${JSON.stringify({ Time: "2026-12-24T08:00:00Z", Action: "output", Package: "raft", Test: "TestOne", Output })}\n`;
  const lines = nodes()
    .split(/(?<=\n)/)
    .flatMap((line) => [output(line.slice(0, 20)), output(line.slice(20))]);
  const end = output("--- PASS: TestOne (0.00s)\n");
  expect(runs([output("=== RUN   TestOne\n"), ...lines, end].join(""))).toEqual(["TestOne passed"]);
});

test("an MIT 6.5840 test gets its name even though its nodes start before the name is printed", () => {
  const text = `${nodes()}Test (3A): initial election ...
  ... Passed --   3.0  3   60   16576    0
${nodes()}Test (3A): election after network failure ...
--- FAIL: TestReElection3A (5.00s)
`;
  expect(runs(text)).toEqual([
    "(3A): initial election passed",
    "(3A): election after network failure failed",
  ]);
});

test("pytest: runs are found in -s output and in the captured output of failures", () => {
  const first = `test_raft.py::test_one ${nodes()}PASSED\ntest_raft.py::test_two ${nodes()}FAILED\n`;
  expect(runs(first)).toEqual(["test_raft.py::test_one passed", "test_raft.py::test_two failed"]);
  const last = `test_raft.py::TestVotes::test_one FAILED                   [100%]
=================================== FAILURES ===================================
______________________________ TestVotes.test_one ______________________________
----------------------------- Captured stdout call -----------------------------
${nodes()}`;
  expect(runs(last)).toEqual(["TestVotes.test_one failed"]);
});

test("unittest -v: each test becomes a run with its outcome", () => {
  const text = `test_one (raft.Votes.test_one) ... ${nodes()}ok\ntest_two (raft.Votes.test_two) ... ${nodes()}FAIL\n`;
  expect(runs(text)).toEqual(["raft.Votes.test_one passed", "raft.Votes.test_two failed"]);
});

test("cargo test: runs are found with and without --nocapture", () => {
  const first = `test tests::one ... ${nodes()}ok\ntest tests::two ... ${nodes()}FAILED\n`;
  expect(runs(first)).toEqual(["tests::one passed", "tests::two failed"]);
  const last = `test tests::one ... ok
test tests::two ... FAILED

---- tests::two stdout ----
${nodes()}`;
  expect(runs(last)).toEqual(["tests::two failed"]);
});

test("runs are found in the output of JUnit (Gradle, console, Maven) and googletest", () => {
  const gradle = `RaftTest > election() STANDARD_OUT\n${nodes().replaceAll("{", "    {")}
RaftTest > election() PASSED\n`;
  expect(runs(gradle)).toEqual(["RaftTest > election() passed"]);
  const feed = `Jupiter > RaftTest > election() :: STARTED\n${nodes()}Jupiter > RaftTest > election() :: FAILED\n`;
  expect(runs(feed)).toEqual(["Jupiter > RaftTest > election() failed"]);
  const maven = `[INFO] Running raft.RaftTest\n${nodes()}
[ERROR] Tests run: 3, Failures: 1, Errors: 0, Skipped: 0, Time elapsed: 0.1 s <<< FAILURE! -- in raft.RaftTest\n`;
  expect(runs(maven)).toEqual(["raft.RaftTest failed"]);
  const google = `[ RUN      ] Raft.Election\n${nodes()}[       OK ] Raft.Election (12 ms)\n`;
  expect(runs(google)).toEqual(["Raft.Election passed"]);
});

test("a program can name and end its runs with run events", () => {
  const text = `{"raft":"run","name":"one"}\n${nodes()}{"raft":"run","outcome":"failed"}\n${nodes()}`;
  expect(runs(text)).toEqual(["one failed", " -"]);
});

test("a subtest that starts no nodes continues the run of its parent test", () => {
  const cluster = new PrintedCluster();
  const started = cluster.lines.length;
  cluster.elect(0, 1, [1]);
  const [before, after] = [cluster.lines.slice(0, started), cluster.lines.slice(started)];
  const lines = ["=== RUN   TestAll", ...before, "=== RUN   TestAll/election", ...after];
  expect(runs(`${lines.join("\n")}\n--- PASS: TestAll (0.1s)\n`)).toEqual(["TestAll passed"]);
});

test("Maven's colors hide neither a test class nor its outcome", () => {
  const info = "[\x1b[1;34mINFO\x1b[m]";
  const text = `${info} Running raft.\x1b[1mRaftTest\x1b[m
${nodes()}${info} \x1b[1;32mTests run: \x1b[0;1;32m1\x1b[m, Failures: 0, Errors: 0 -- in raft.\x1b[1mRaftTest\x1b[m\n`;
  expect(runs(text)).toEqual(["raft.RaftTest passed"]);
});

test.each([
  [1, "violation"],
  [2, "inconclusive"],
])(
  "if all nodes restart empty in a failed Maven class with %i tests, the verdict is: %s",
  (count, verdict) => {
    const text = `[INFO] Running RaftTest\n${nodes()}${nodes()}
[ERROR] Tests run: ${count}, Failures: 1, Errors: 0 <<< FAILURE! -- in RaftTest\n`;
    expect(verdictOf(runsOf(text))).toBe(verdict);
  },
);

test.each([
  "Running election",
  "Running election...",
  "[INFO] Running Election",
  "Running COMMIT",
  "Running node.py",
  "ok",
])("the program's own line %j does not split a run", (line) => {
  const cluster = new PrintedCluster();
  cluster.lines.push(line);
  cluster.start(2);
  cluster.elect(0, 1, [1, 2]);
  for (const marker of ["", '{"raft":"run","name":"one"}\n', "=== RUN   TestOne\n"]) {
    expect(runsOf(marker + cluster.text)).toMatchObject([
      { outcome: null, skipped: [], evidence: "sufficient" },
    ]);
  }
});

test.each(["edu.raft.Elections", "TestRaft", "RaftIT", "RaftTest$Votes"])(
  "Maven's line for the class %s begins a run",
  (name) => {
    expect(runs(`Running ${name}\n${nodes()}`)).toEqual([`${name} -`]);
  },
);
