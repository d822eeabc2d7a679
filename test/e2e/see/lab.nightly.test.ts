/** Tests `raftarium see -- go test` on variants of the lab, in the layouts of several years. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import {
  contentsOf,
  copyLab,
  edit,
  LAB,
  lineOf,
  missingGo,
  program,
  see,
  TIMEOUT_MS,
} from "./lab-runs.ts";

describe("with Go", { timeout: TIMEOUT_MS }, () => {
  beforeEach((context) => skipIfMissing(context, missingGo));

  test("a wrong mapping makes the run inconclusive, also in the layout of 2020 without a module", () => {
    const src = copyLab();
    rmSync(join(src, "go.mod"));
    for (const file of ["raft.go", "config.go"])
      edit(join(src, "raft", file), "lab/labrpc", "../labrpc");
    // Without the offset, the snapshot looks like a leader that truncates its own log.
    const { code, out } = see(join(src, "raft"), [
      "--bind",
      "offset=0",
      "--",
      "go",
      "test",
      "-run",
      "Correct",
    ]);
    expect(out).toContain("offset 0 given with --bind");
    expect(out).toContain("TestCorrect passed inconclusive skipped: node 0 trimmed its log");
    expect(out).toContain("the contradiction is a bug in your code");
    expect(code).toBe(2);
  });

  test("a snapshot index that counts from 0 needs no option", () => {
    const src = copyLab();
    const file = join(src, "raft/raft.go");
    edit(file, /\b(?:j|rf\.journal)\.cut\b(?! =)/g, "($& + 1)");
    edit(file, "cut = index", "cut = index - 1");
    edit(file, "rf.safe, rf.fed =", "if rf.journal.cutEpoch == 0 { rf.journal.cut = -1 }; $&");
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "Correct"]);
    expect(out).toContain("TestCorrect passed no violation was found");
    expect(code).toBe(0);
  });

  test("see marks the mapping of an ambiguously named boolean field as uncertain, and reports no violation from it", () => {
    const src = copyLab();
    edit(join(src, "raft/raft.go"), "Yes", "Flag");
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "BlindVote"]);
    expect(out).toContain("RequestVote.success reply.Flag UNCERTAIN");
    expect(out).toContain("TestBlindVote passed inconclusive");
    expect(out).not.toContain("a bug in your code");
    expect(code).toBe(2);
  });

  test("an uncertain field affects only the tests that send it, and a misspelled term is inferred", () => {
    const src = copyLab();
    edit(join(src, "raft/raft.go"), "PrevEpoch", "PrevEpcoh");
    edit(join(src, "raft/raft.go"), "Committed", "Upto");
    const { out } = see(join(src, "raft"), [
      "--bind",
      "commit=rf.safe",
      "--",
      "go",
      "test",
      "-run",
      "Correct|Election",
    ]);
    expect(out).toContain("prevLogTerm=args.PrevEpcoh");
    expect(out).toContain("TestCorrect passed inconclusive TestElection passed skipped:");
  });

  test("the lock is inferred if the term is used only through accessors, and TryLock takes it", () => {
    const src = copyLab();
    const file = join(src, "raft/raft.go");
    edit(file, "rf.Lock() // line: wait\n\tdefer rf.Unlock()", "");
    edit(file, "rf.Lock()\n\trf.era++", "for !rf.TryLock() {}\n\trf.advance()");
    edit(file, /rf\.era(?!, rf\.choice)/g, "rf.now()");
    appendFileSync(file, "func (rf *Raft) now() int { return rf.era }\n");
    appendFileSync(file, "func (rf *Raft) advance() { rf.era++ }\n");
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "BlindVote"]);
    expect(out).toContain("lock rf.Mutex held where the term is used");
    expect(out).toContain("TestBlindVote passed vote for a less up-to-date log");
    expect(code).toBe(1);
  });

  test.each(["Lock", "RLock"])(
    "a hanging test is announced, and Ctrl-C names the holder of %s, also in a symlinked folder",
    async (method) => {
      const src = copyLab();
      const file = join(src, "raft/raft.go");
      edit(file, "sync.Mutex", "sync.RWMutex");
      // Either the holder or the waiter is a reader.
      const reader = `() // line: ${method === "RLock" ? "hold" : "wait"}\n\tdefer rf.`;
      edit(file, `Lock${reader}Unlock`, `RLock${reader}RUnlock`);
      const cwd = join(src, "../link");
      symlinkSync(src, cwd);
      const command = ["go", "test", "./raft", "-run", "Deadlock"];
      const child = spawn(process.execPath, [program, "--check", "--", ...command], {
        cwd,
        env: { ...process.env, PWD: cwd },
      });
      onTestFinished(() => void child.kill());
      let out = "";
      child.stdout.setEncoding("utf8").on("data", (text: string) => {
        out += text;
        if (out.includes("press Ctrl-C") && !child.killed) child.kill("SIGINT");
      });
      await once(child, "close");
      expect(out.replaceAll(/\s+/g, " ")).toMatch(
        new RegExp(
          `deadlock .* took it at ${lineOf("hold")} .*waits to send on a channel at ${lineOf("apply")}. .* 1 at ${lineOf("wait")} `,
        ),
      );
    },
  );

  test("requests are passed by value or through two pointers, and a reply may be discarded", () => {
    const src = copyLab();
    const file = join(src, "raft/raft.go");
    edit(file, "RequestVote(args *Ballot", "RequestVote(args Ballot");
    edit(file, "args := &Ballot{", "args := Ballot{");
    edit(
      file,
      '"Raft.AppendEntries", args, &reply) && reply.Yes',
      '"Raft.AppendEntries", &args, nil) && !reply.Yes',
    );
    const labrpc = join(src, "labrpc/labrpc.go");
    const adapt = `if reply == nil {
      args = reflect.ValueOf(args).Elem().Interface()
      reply = reflect.New(handler.Type().In(1).Elem()).Interface()
    }`;
    edit(labrpc, "handler.Call(", `${adapt}\nhandler.Call(`);
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "Correct"]);
    expect(out).toContain(
      "TestCorrect passed Some rules were not checked, because the output lacks the received replies of AppendEntries.",
    );
    expect(code).toBe(0);
  });

  test("a panic in the tracer is reported as our defect, and the test goes on", () => {
    const src = copyLab();
    // The tracer expects this field beside CommandValid.
    for (const file of ["raft.go", "config.go"])
      edit(join(src, "raft", file), "CommandIndex", "At");
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "Correct"]);
    expect(out).toContain("TestCorrect passed inconclusive skipped: Raftarium's tracer panicked");
    expect(code).toBe(2);
  });

  test("a log that was not found makes only the tests that call Start inconclusive", () => {
    const src = copyLab();
    const file = join(src, "raft/raft.go");
    edit(file, "records       []record", "hidden interface{}");
    edit(file, "rf.journal.records = ", "rf.journal.hidden = ");
    edit(file, /(j|journal)\.records/g, "$1.all()");
    appendFileSync(
      file,
      "func (j *journal) all() []record { all, _ := j.hidden.([]record); return all }\n",
    );
    const { out } = see(join(src, "raft"), ["--", "go", "test", "-run", "Correct|Election"]);
    expect(out).toContain("TestCorrect passed inconclusive TestElection passed skipped:");
  });

  test("coverage is rejected with the reason", () => {
    const { code, err } = see(join(LAB, "raft"), ["--", "go", "test", "-coverprofile=c.out"]);
    expect(err).toContain("expected a command without coverage, got -coverprofile");
    expect(code).toBe(64);
  });

  test("a lab whose nodes run as processes is traced without changing the lab's directory", () => {
    const src = copyLab();
    writeFileSync(
      join(src, "raft/test.go"),
      'package raft\nimport "lab/tester"\nvar runNode = tester.RunNode\n',
    );
    const source =
      "func TestProcess(t *testing.T) { if err := runNode(); err != nil { t.Fatal(err) } }";
    edit(join(src, "raft/raft_test.go"), "func TestCorrect", `${source}\nfunc TestCorrect`);
    const before = contentsOf(src);
    const { code, out } = see(join(src, "raft"), ["--", "go", "test", "-run", "Process"]);
    // The only node is killed before it campaigns, so the output lacks nothing but a leader.
    expect(out).toMatch(/run result findings TestProcess passed .* the output lacks a leader\./);
    expect(code).toBe(2);
    expect(contentsOf(src)).toEqual(before);
  });

  test("code that does not compile is reported with the compiler's message", () => {
    const src = copyLab();
    edit(join(src, "raft/raft.go"), 'panic("no command")', "missing()");
    const { code, err } = see(src, ["--", "go", "test", "./raft"]);
    expect(err).toContain("expected a lab that compiles");
    expect(err).toContain(`${lineOf("panic")}:3: undefined: missing`);
    expect(code).toBe(64);
  });
});
