/** Tests `raftarium see -- go test` in the folder of a service that uses the small lab's Raft. */
import { appendFileSync, cpSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { copyLab, edit, lineOf, missingGo, see, TIMEOUT_MS } from "./lab-runs.ts";

const LATER_LAB = join(import.meta.dirname, "later-lab");
const EXPORT = join(LATER_LAB, "raft/export.go");

function copyLaterLab(): string {
  const src = copyLab();
  cpSync(LATER_LAB, src, { recursive: true });
  return src;
}

describe("with Go", { timeout: TIMEOUT_MS }, () => {
  beforeEach((context) => skipIfMissing(context, missingGo));

  test("the sends on applyCh are checked from the service's folder", () => {
    const { code, out } = see(join(copyLaterLab(), "kvraft"), ["--", "go", "test"]);
    const rows = out.slice(out.indexOf("run result findings")).split(/ (?=Test[A-Z])/);
    const row = (name: string) => rows.find((text) => text.startsWith(name));
    expect(row("TestServiceBug")).toContain(
      "Not checked: your service, and whether your Raft keeps",
    );
    expect(row("TestSkippedEntry")).toContain(
      `applies index 3 after index 1. The entry is sent to applyCh at ${lineOf("send", EXPORT)}`,
    );
    expect(row("TestRepeatedInSelect")).toContain(
      `applies index 1 after index 1. The entry is sent to applyCh at ${lineOf("select", EXPORT)}`,
    );
    expect(row("TestGroups")).toBe("TestGroups failed inconclusive");
    expect(out).toContain("several Raft groups, which are not checked To check the same Raft");
    expect(row("TestEarlySnapshot")).toBe("TestEarlySnapshot passed");
    expect(row("TestOverlappingSends")).toContain("after index 1. This is only a suspicion");
    expect(row("TestClosedChannel")).toContain(`panicked at ${lineOf("send", EXPORT)} `);
    expect(code).toBe(1);
  });

  test("a double unlock keeps the student's line, and a send that is not traced is named", () => {
    const src = copyLaterLab();
    const untraced = "func (rf *Raft) sendAll(all []chan ApplyMsg) { all[0] <- ApplyMsg{} }\n";
    appendFileSync(join(src, "raft/export.go"), untraced);
    const command = ["--", "go", "test", "-run", "ServiceBug|SkippedEntry|DoubleUnlock"];
    const { code, out } = see(join(src, "kvraft"), command);
    expect(out).toContain("whether your Raft applies entries on applyCh in order, keeps");
    expect(out).toContain("the output lacks the entries sent on applyCh");
    expect(out).toContain(`panicked at ${lineOf("unlock", EXPORT)} `);
    expect(code).toBe(2);
  });

  test("in the layout of 2026, go test rebuilds the lab's server, and its panic names the node", () => {
    const src = copyLab();
    renameSync(join(src, "raft"), join(src, "raft1"));
    writeFileSync(join(src, "raft1/test.go"), 'package raft\nimport _ "lab/tester"\n');
    const daemon = join(src, "main/rsm1d.go");
    renameSync(join(src, "main/raft1d.go"), daemon);
    edit(daemon, "lab/raft", "lab/raft1");
    edit(daemon, /\{\{\}\}, 0(.*)GetState\(\)/g, "{{}, {}}, 1$1Start(nil)");
    const tester = join(src, "tester/daemon.go");
    edit(tester, "../main/raft1d", "../../main/rsm1d");
    edit(tester, "\tif err := dc.cmd.Start()", "\tdc.cmd.Stderr = os.Stderr\n$&");
    const cwd = join(src, "kvraft1/rsm");
    mkdirSync(cwd, { recursive: true });
    writeFileSync(
      join(cwd, "rsm_test.go"),
      `package rsm
      import ("testing"; _ "lab/raft1"; "lab/tester")
      func TestCrash(t *testing.T) { t.Fatal(tester.RunNode()) }`,
    );
    const { code, out } = see(cwd, ["--", "go", "test"]);
    expect(out).toContain(`Node 1 panicked at ${lineOf("panic")} `);
    expect(code).toBe(2);
  });
});
