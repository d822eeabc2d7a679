/** Tests `raftarium see -- go test` on the small lab in ./lab. */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { contentsOf, copyLab, LAB, lineOf, missingGo, see, TIMEOUT_MS } from "./lab-runs.ts";

describe("with Go", { timeout: TIMEOUT_MS }, () => {
  beforeEach((context) => skipIfMissing(context, missingGo));

  test("see infers the mapping, reports each bug with its line, and changes no file", () => {
    const src = copyLab();
    const { code, out, err } = see(join(src, "raft"), ["--", "go", "test"]);
    expect(err).toBe("");
    const mapping = [
      "term rf.era",
      "vote rf.choice",
      "leader rf.mode == ruling",
      "commit rf.safe",
      "log rf.journal.records",
      "offset rf.journal.cut",
      "lock rf.Mutex",
    ];
    for (const line of mapping) expect(out).toContain(` ${line} `);
    expect(out).not.toMatch(/UNCERTAIN|"raft":"state"/);
    const rows = out.slice(out.indexOf("run result findings")).split(/ (?=Test[A-Z])/);
    const row = (name: string) => rows.find((text) => text.startsWith(name));
    expect(row("TestCorrect")).toBe("TestCorrect passed");
    expect(row("TestBlindVote")).toContain("passed vote for a less up-to-date log");
    expect(row("TestBlindVote")).toContain("it ends at index 4");
    expect(row("TestBlindVote")).toContain(lineOf("vote"));
    expect(row("TestLostVote")).toContain(`The vote was changed at raft.go:`);
    expect(row("TestLostVote")).toContain("restarts without that vote");
    expect(row("TestDeposedLeader")).toContain(
      `The message comes from ${lineOf("send")} (called from raft_test.go:`,
    );
    expect(row("TestDeposedLeader")).toContain(`with a request built at ${lineOf("build")}`);
    expect(row("TestPanic")).toMatch(
      new RegExp(`failed panic .* panicked at ${lineOf("panic")} .*: no command`),
    );
    expect(row("TestAppliedTwice")).toContain(
      `applies index 3 after index 3. The entry is sent to applyCh at ${lineOf("apply")}`,
    );
    expect(row("TestUnlockedChange")).toBe("TestUnlockedChange passed inconclusive");
    expect(out).toContain("skipped: the term is changed without the lock at raft.go:");
    expect(out).toContain(`${join(src, "raft", lineOf("panic"))} `);
    expect(code).toBe(1);
    expect(contentsOf(src)).toEqual(contentsOf(LAB));
  });
});

test("see explains that Go is not installed, or that a folder contains no Raft lab", () => {
  const withoutGo = see(join(LAB, "raft"), ["--", "go", "test"], { PATH: LAB });
  expect(withoutGo).toMatchObject({ code: 64, err: expect.stringContaining("Install Go") });
  expect(see(join(LAB, "labrpc"), ["--", "go", "test"])).toMatchObject({
    code: 64,
    err: expect.stringContaining("expected the folder of an MIT Raft lab"),
  });
});
