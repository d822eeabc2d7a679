/**
 * Tests the helper code that `raftarium see --helper LANGUAGE` prints. In every language, the
 * helper must compile, run and produce equivalent events.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createReader } from "@raftarium/see";
import { createFold, type MessageSummary } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { compileAndRun, HELPERS, missingCompiler, type Language } from "./helper-program.ts";

/**
 * In each program, the leader of term 1 has two entries and sends the second. The node then becomes
 * a follower in term 2, and its second entry is overwritten. It applies the first entry, and again
 * after loading an empty snapshot.
 */
const LANGUAGES: Readonly<Record<string, Language>> = {
  go: {
    helper: "see.go",
    file: "see_test.go",
    program: `package raft
import "testing"
const debug, json, fmt, os, reflect, regexp, atomic, time = 0, 0, 0, 0, 0, 0, 0, 0
type Entry struct { Term int; Command interface{} }
type Append struct { Term, LeaderId, PrevLogIndex, PrevLogTerm int; Entries []Entry; LeaderCommit int }
type Reply struct { Term int; Success bool }
func TestSee(t *testing.T) {
	s := NewSee(0, 2)
	log := []Entry{}
	s.State("Follower", 0, -1, 0, 1, log)
	log = append(log, Entry{1, "say \\"x\\""}, Entry{1, "y"})
	s.State("Leader", 1, 0, 1, 1, log)
	s.Sent(1, Append{1, 0, 1, 1, log[1:], 1})
	s.Got(1, Reply{1, true})
	log[1] = Entry{2, "z"}
	s.State("Follower", 2, 1, 1, 1, log)
	s.State("Follower", 2, 1, 1, 1, log)
	s.Applied(1, "x")
	s.Restored(0)
	s.Applied(1, "x")
}`,
    commands: [["go", "test", "-gcflags=-lang=go1.15", "-v", "see.go", "see_test.go"]],
  },
  python: {
    helper: "see.py",
    file: "program.py",
    program: `from see import See
class Message:
    def __init__(self, **fields): self.__dict__ = fields
s = See(0, 2)
log = []
s.state("follower", 0, None, 0, log)
log += [(1, 'say "x"'), (1, "y")]
s.state("leader", 1, 0, 1, log)
s.sent(1, Message(term=1, leader_id=0, prev_log_index=1, prev_log_term=1, entries=log[1:], leader_commit=1))
s.got(1, {"term": 1, "success": True})
log[1] = (2, "z")
s.state("follower", 2, 1, 1, log)
s.state("follower", 2, 1, 1, log)
s.applied(1, "x")
s.restored(0)
s.applied(1, "x")
`,
    commands: [["python3", "program.py"]],
  },
  rust: {
    helper: "see.rs",
    file: "main.rs",
    program: `mod see;
use see::See;
#[derive(Debug)]
enum Role { Follower, Leader }
struct Entry { term: u64, command: String }
fn main() {
    let mut s = See::new(0, 2);
    let mut log: Vec<Entry> = Vec::new();
    s.state(Role::Follower, 0, -1, 0, log.iter().map(|e| (e.term, &e.command)), 1);
    log.push(Entry { term: 1, command: "say \\"x\\"".into() });
    log.push(Entry { term: 1, command: "y".into() });
    s.state(Role::Leader, 1, 0, 1, log.iter().map(|e| (e.term, &e.command)), 1);
    s.sent(1, fields!(term: 1, leader_id: 0, prev_log_index: 1, prev_log_term: 1, entries: 1, leader_commit: 1));
    s.got(1, fields!(term: 1, success: true, note: "say \\"x\\""));
    log[1] = Entry { term: 2, command: "z".into() };
    s.state(Role::Follower, 2, 1, 1, log.iter().map(|e| (e.term, &e.command)), 1);
    s.state("Follower", 2, 1, 1, log.iter().map(|e| (e.term, &e.command)), 1);
    s.applied(1, "x");
    s.restored(0);
    s.applied(1, "x");
}`,
    commands: [["rustc", "--edition", "2021", "-D", "warnings", "main.rs"], ["./main"]],
  },
  java: {
    helper: "See.java",
    file: "Program.java",
    program: `import java.util.*;
class Program {
    enum Role { FOLLOWER, LEADER }
    record Entry(int term, String command) { }
    record Append(int term, int leaderId, int prevLogIndex, int prevLogTerm, List<Entry> entries, int leaderCommit) { }
    static class Reply { private int term = 1; private boolean success = true; }
    public static void main(String[] args) {
        See s = new See(0, 2);
        List<Entry> log = new ArrayList<>();
        s.state(Role.FOLLOWER, 0, -1, 0, log, 1);
        log.add(new Entry(1, "say \\"x\\""));
        log.add(new Entry(1, "y"));
        s.state(Role.LEADER, 1, 0, 1, log, 1);
        s.sent(1, new Append(1, 0, 1, 1, log.subList(1, 2), 1));
        s.got(1, new Reply());
        log.set(1, new Entry(2, "z"));
        s.state(Role.FOLLOWER, 2, 1, 1, log, 1);
        s.state(Role.FOLLOWER, 2, 1, 1, log, 1);
        s.applied(1, "x");
        s.restored(0);
        s.applied(1, "x");
    }
}`,
    commands: [
      ["javac", "-Xlint:all", "-Werror", "See.java", "Program.java"],
      ["java", "Program"],
    ],
  },
  "c++": {
    helper: "see.hpp",
    file: "program.cpp",
    program: `#include "see.hpp"
struct Entry { long term; std::string command; };
int main() {
  auto read = [](const Entry &entry) { return std::pair(entry.term, entry.command); };
  std::vector<Entry> log;
  See s(0, 2);
  s.state("follower", 0, -1, 0, log, read);
  log.push_back({1, "say \\"x\\""});
  log.push_back({1, "y"});
  s.state("leader", 1, 0, 1, log, read);
  s.sent(1, "term", 1, "leaderId", 0, "prevLogIndex", 1, "prevLogTerm", 1, "entries", 1, "leaderCommit", 1);
  s.got(1, "term", 1, "success", true);
  log[1] = {2, "z"};
  s.state("follower", 2, 1, 1, log, read);
  s.state("follower", 2, 1, 1, log, read);
  s.applied(1, "x");
  s.restored(0);
  s.applied(1, "x");
}`,
    commands: [
      ["g++", "-std=c++17", "-Wall", "-Wextra", "-Werror", "program.cpp", "-o", "program"],
      ["./program"],
    ],
  },
  typescript: {
    helper: "see.ts",
    file: "program.ts",
    program: `import { createSee } from "./see.ts";
const s = createSee(0, 2);
const log: { term: number; command: string }[] = [];
s.state({ role: "follower", term: 0, vote: null, commit: 0 }, log);
log.push({ term: 1, command: 'say "x"' }, { term: 1, command: "y" });
s.state({ role: "leader", term: 1, vote: 0, commit: 1 }, log);
s.sent(1, { term: 1, leaderId: 0, prevLogIndex: 1, prevLogTerm: 1, entries: log.slice(1), leaderCommit: 1 });
s.got(1, { term: 1, success: true });
log[1] = { term: 2, command: "z" };
s.state({ role: "follower", term: 2, vote: 1, commit: 1 }, log);
s.state({ role: "follower", term: 2, vote: 1, commit: 1 }, log);
s.applied(1, "x");
s.restored(0);
s.applied(1, "x");
`,
    commands: [[process.execPath, "program.ts"]],
  },
};

/** Returns the language with another value in place of one argument of its compiler. */
function withArgument(language: Language, old: string, argument: string): Language {
  const commands = language.commands.map(
    ([command, ...args]) =>
      [command, ...args.map((each) => (each === old ? argument : each))] as const,
  );
  expect(commands).not.toEqual(language.commands);
  return { ...language, commands };
}

/** The helpers support old standards, but students' new projects use the latest ones. */
const LATEST_STANDARDS = {
  "rust 2024": withArgument(LANGUAGES["rust"]!, "2021", "2024"),
  "c++23": withArgument(LANGUAGES["c++"]!, "-std=c++17", "-std=c++23"),
};

describe.each(Object.entries({ ...LANGUAGES, ...LATEST_STANDARDS }))("%s", (name, language) => {
  test("the helper that `see --helper` prints has fewer than 200 lines", () => {
    const lines = readFileSync(join(HELPERS, language.helper), "utf8").trimEnd().split("\n");
    expect(lines.length).toBeLessThan(200);
  });

  test("the see event reader parses the helper's output into the expected node state and messages", (context) => {
    skipIfMissing(context, missingCompiler(language));
    const printed = compileAndRun(language);
    expect(printed.match(/^\{.*"raft":/gm)).toHaveLength(9);
    const fold = createFold();
    const messages: MessageSummary[] = [];
    const reader = createReader({
      onObservation(observation) {
        fold.apply(observation);
        if ("message" in observation.body) messages.push(observation.body.message);
      },
    });
    reader.read(printed);
    reader.end();
    const [run] = reader.runs();
    expect(run?.nodes.map((node) => node.name)).toEqual(["0", "1"]);
    expect(run?.skipped).toEqual([]);
    expect(run?.findings.filter(({ name }) => name === "state-machine safety")).toEqual([]);
    const [node] = fold.snapshot().nodes;
    expect(node).toMatchObject({
      role: "follower",
      term: 2,
      votedFor: 2,
      commitIndex: 1,
      appliedIndex: 1,
    });
    expect(node?.entries).toMatchObject([
      { index: 1, term: 1, description: 'say "x"' },
      { index: 2, term: 2, description: "z" },
    ]);
    expect(messages).toMatchObject([
      { kind: "append", reply: false, prevLogIndex: 1, prevLogTerm: 1, entryCount: 1 },
      { kind: "append", reply: true, success: true },
    ]);
  });
});

/**
 * Programs with two tests that overlap or whose names the runner does not print. Each test elects
 * another leader in term 1, which is a violation only if they are taken for one run.
 */
const TWO_TESTS: Readonly<Record<string, Language>> = {
  "go test with t.Parallel": {
    helper: "see.go",
    file: "parallel_test.go",
    program: `package raft
import ("sync"; "testing")
var started sync.WaitGroup
func init() { started.Add(2) }
func elect(t *testing.T, winner int) {
	t.Parallel()
	nodes := []*See{NewSee(0, 2), NewSee(1, 2)}
	started.Done()
	started.Wait()
	nodes[winner].State("Leader", 1, winner, 0, 1, []int{})
}
func TestOne(t *testing.T) { elect(t, 0) }
func TestTwo(t *testing.T) { elect(t, 1) }`,
    commands: [["go", "test", "-v", "-parallel", "2", "see.go", "parallel_test.go"]],
  },
  "pytest -s": {
    helper: "see.py",
    file: "test_votes.py",
    program: `from see import See
def elect(winner): [See(0, 2), See(1, 2)][winner].state("Leader", 1, winner, 0, [])
def test_one(): elect(0)
def test_two(): elect(1)
`,
    commands: [["pytest", "-s", "-p", "no:cacheprovider", "test_votes.py"]],
  },
  "cargo test on two threads": {
    helper: "see.rs",
    file: "votes.rs",
    program: `mod see;
fn elect(winner: usize) {
    let mut nodes = [see::See::new(0, 2), see::See::new(1, 2)];
    nodes[winner].state("Leader", 1, winner as i64, 0, std::iter::empty::<(u64, u8)>(), 1);
}
#[test] fn test_one() { elect(0) }
#[test] fn test_two() { elect(1) }`,
    commands: [
      ["rustc", "--edition", "2021", "--test", "votes.rs"],
      ["./votes", "--nocapture", "--test-threads=2"],
    ],
  },
};

test.for(Object.entries(TWO_TESTS))(
  "the helper keeps the runs of %s apart",
  ([, language], context) => {
    skipIfMissing(context, missingCompiler(language));
    const reader = createReader();
    reader.read(compileAndRun(language));
    reader.end();
    const runs = reader.runs();
    expect(runs.map(({ name }) => name.slice(-3).toLowerCase()).toSorted()).toEqual(["one", "two"]);
    expect(runs.flatMap(({ findings, skipped }) => [...findings, ...skipped])).toEqual([]);
  },
);
