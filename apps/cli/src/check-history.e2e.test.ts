/** Tests the verdicts, output formats and input errors of `raft-client check-history`. */
import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { beforeAll, describe, expect, test } from "vitest";
import { runCli, type CliRunResult } from "./testing/run.ts";

let directory = "";
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "raftarium-history-"));
});

/** Runs `check-history` with `input` on standard input and any further `options`. */
async function check(
  input: string | Uint8Array,
  ...options: string[]
): Promise<Omit<CliRunResult, "bytes">> {
  const { exitCode, output, stderr } = await runCli(["check-history", "-", ...options], { input });
  return { exitCode, output, stderr };
}

const lines = (...operations: readonly object[]): string =>
  operations.map((operation) => `${JSON.stringify(operation)}\n`).join("");
const operation =
  (op: string) =>
  (client: number, value: string, call: number, end: number): object => {
    return { client, op, key: "x", value, call, return: end, outcome: "ok" };
  };
const [put, get] = [operation("put"), operation("get")];

const good = lines(put(1, "1", 10, 20), get(2, "1", 21, 30));
const stale = lines(
  put(1, "1", 10, 20),
  get(4, "1", 21, 22),
  put(2, "2", 30, 40),
  get(3, "1", 50, 60),
);

describe("verdicts", () => {
  test("a linearizable history prints Ok and exits with 0", async () => {
    const { exitCode, output, stderr } = await check(good);
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
    expect(output).toMatch(/^Ok: some order explains all 2 operations\.\n2 operations /);
  });

  test("for a stale read, check-history prints Illegal with a minimal counterexample and exits with 1", async () => {
    const { exitCode, output } = await check(stale);
    expect(exitCode).toBe(1);
    const [first = "", , , ...window] = output.split("\n");
    expect(first).toBe('Illegal: x = "1" was read after it had been overwritten.');
    expect(window).toEqual([
      "These 3 operations are not linearizable, and none of them can be removed " +
        "(a write is kept if its value was read):",
      "line  client  call  return  operation",
      '1     1       10    20      put x = "1"',
      '3     2       30    40      put x = "2"',
      '4     3       50    60      read x = "1"  <- impossible',
      "",
    ]);
  });

  test("--output json reports the reason and the counterexample for a non-linearizable history", async () => {
    const { exitCode, output } = await check(stale, "--output", "json");
    expect(exitCode).toBe(1);
    expect(JSON.parse(output)).toMatchObject({
      verdict: "illegal",
      operations: 4,
      clients: 4,
      keys: 1,
      partitions: 1,
      reason: 'x = "1" was read after it had been overwritten',
      impossibleLine: 4,
      smallest: true,
      window: [
        { line: 1, client: 1, op: "put", key: "x", value: "1", call: 10, return: 20 },
        { line: 3 },
        { line: 4, op: "get", outcome: "ok" },
      ],
    });
  });

  test("if the value of a failed write was read, the report names that write's line", async () => {
    const failed = { ...put(1, "2", 21, 22), outcome: "fail" };
    const { exitCode, output } = await check(lines(put(1, "1", 1, 2), failed, get(2, "2", 30, 40)));
    expect(exitCode).toBe(1);
    expect(output).toMatch(/^Illegal: x = "2" was read, but its write is recorded as failed\./);
    expect(output).toMatch(/on line 2, client 1 put x = "2" .* timed out has the outcome unknown/);
  });

  test("a check that times out prints Unknown and exits with 2", async () => {
    const many = Array.from({ length: 2000 }, (_, at) => put(1, `${at}`, at * 2, at * 2 + 1));
    const { exitCode, output } = await check(lines(...many), "--timeout", "1ms");
    expect(exitCode).toBe(2);
    expect(output).toMatch(/^Unknown: no order was found for 2000 operations on x/);
    // For check-history, a timeout without a unit is in seconds.
    expect((await check(lines(...many), "--timeout", "60")).output).toContain("no read or");
  });

  test("timestamps too large for a double are shown relative to the first one", async () => {
    const file = join(directory, "history.ndjson");
    await writeFile(file, stale.replaceAll(/"(call|return)":/g, '"$1":179544960000000000'));
    const { exitCode, output } = await runCli(["check-history", file]);
    expect(exitCode).toBe(1);
    expect(output).toContain('4     3       40    50      read x = "1"  <- impossible');
    expect(output).toContain("(times are relative to the earliest, 17954496000000000010)");
  });

  test("terminal control characters in a history are printed as escapes", async () => {
    const { output } = await check(stale.replaceAll('"x"', '"\\u001b[2J\\u202e"'));
    expect(output).toContain("\\u{1b}[2J\\u{202e}");
    expect(output).not.toContain("\u001B");
    expect(output).not.toContain("\u202E");
  });
});

const compressedZeros = gzipSync(Buffer.alloc(16 * 1024 * 1024), { level: 1 });

test.each([
  ["gzip", gzipSync(good)],
  ["UTF-16", Buffer.from(`\uFEFF${good}`, "utf16le")],
  ["UTF-8 with a byte order mark and CRLF line endings", `\uFEFF${good.replaceAll("\n", "\r\n")}`],
])("a history encoded as %s is accepted", async (_what, input) => {
  const { exitCode, output } = await check(input);
  expect(exitCode).toBe(0);
  expect(output).toContain("all 2 operations");
});

describe("records that mark a history as incomplete, and note records", () => {
  const doubt = { doubt: "two writes may be missing" };

  test("a non-linearizable history that is marked as incomplete prints Unknown and exits with 2", async () => {
    const { exitCode, output } = await check(stale + lines(doubt));
    expect(exitCode).toBe(2);
    const [first] = output.split("\n");
    expect(first).toBe(
      "Unknown: the recorded history is not linearizable, but two writes may be missing.",
    );
  });

  test("a linearizable history that is marked as incomplete names the doubt and exits with 0", async () => {
    const { exitCode, output } = await check(good + lines(doubt));
    expect(exitCode).toBe(0);
    expect(output).toContain("(the history may be incomplete: two writes may be missing)");
  });

  test("note records in a history file are printed and do not change the verdict", async () => {
    const noted = stale + lines({ note: "keys left out: y" });
    const { exitCode, output } = await check(noted);
    expect(exitCode).toBe(1);
    expect(output).toContain("(keys left out: y)\n");
    const inJson = await check(noted, "--output", "json");
    expect(JSON.parse(inJson.output)).toMatchObject({ notes: ["keys left out: y"] });
  });
});

describe("missing evidence", () => {
  test.each([
    ["only writes", lines(put(1, "1", 10, 20))],
    ["only failures", stale.replaceAll('"ok"', '"fail"')],
  ])("a history with %s is Unknown, because nothing was checked", async (_what, input) => {
    const htmlFile = join(directory, "vacuous.html");
    const { exitCode, output } = await check(input, "--html", htmlFile);
    expect(exitCode).toBe(2);
    expect(output).toContain("nothing was checked");
    expect(await readFile(htmlFile, "utf8")).toContain("completed, so nothing was checked.");
    expect((await check(input, "--output", "json")).output).toContain("nothing was checked");
  });

  test.each(["ok", "fail"])("the outcome %s without a return is refused", async (outcome) => {
    const input = stale.replace('"return":60,"outcome":"ok"', `"end":60,"outcome":"${outcome}"`);
    const { exitCode, output } = await check(input, "--output", "json");
    expect(exitCode).toBe(64);
    expect(output).toMatch(/expected ..return.. with the outcome.*"line": ?4/s);
  });

  test("a complete history has no note", async () => {
    expect(JSON.parse((await check(good, "--output", "json")).output)).not.toHaveProperty("notes");
  });

  test("an unsupported Jepsen transaction makes a pass Unknown only if it completed a read", async () => {
    const withTxn = (type: string, value: string) =>
      check(
        `0 :invoke :read nil\n0 :ok :read nil\n1 :invoke :txn ${value}\n1 :${type} :txn ${value}\n`,
      );
    const { exitCode, output } = await withTxn("ok", "[[:r 1 5] [:inc 2 1]]");
    expect(exitCode).toBe(2);
    expect(output).toMatch(/^Unknown: the operation on line 3 reads .* not supported\.\n/);
    expect((await withTxn("info", "[[:r 1 5] [:inc 2 1]]")).exitCode).toBe(0);
    expect((await withTxn("ok", "[[:inc 2 1]]")).exitCode).toBe(0);
  });
});

describe("--html", () => {
  test("--html writes a report and keeps the exit code", async () => {
    const htmlFile = join(directory, "history.html");
    const { exitCode, output } = await check(stale, "--html", htmlFile);
    expect(exitCode).toBe(1);
    expect(output).toMatch(/^Illegal: /);
    expect(await readFile(htmlFile, "utf8")).toMatch(/^<!doctype html>[^]*Not linearizable/);
  });

  test("--html shows the history's faults in the report, and they do not change the verdict", async () => {
    const htmlFile = join(directory, "faults.html");
    const fault = { fault: "cut off", nodes: [1, 2], from: 15, until: 25 };
    expect((await check(good + lines(fault), "--html", htmlFile)).exitCode).toBe(0);
    const band = '"faults":[{"label":"cut off (nodes 1, 2)","from":15,"to":25}]';
    expect(await readFile(htmlFile, "utf8")).toContain(band);
  });

  test.each([
    ["run.log", good],
    ["truncated.jsonl", good.slice(0, -9)],
  ])("--html does not overwrite the history %s", async (name, history) => {
    const file = join(directory, name);
    await writeFile(file, history);
    expect((await check(good, "--html", file)).exitCode).toBe(64);
    expect(await readFile(file, "utf8")).toBe(history);
  });

  test("--html replaces an earlier report, whatever its extension is", async () => {
    const file = join(directory, "report.json");
    await check(stale, "--html", file);
    expect((await check(good, "--html", file)).exitCode).toBe(0);
  });

  test("--html exits with 64 if the report cannot be written", async () => {
    const { exitCode, stderr } = await check(good, "--html", join(directory, "no", "such"));
    expect(exitCode).toBe(64);
    expect(stderr).toMatch(/^error: cannot write .*such: ENOENT/);
  });
});

describe("invalid input", () => {
  test("an invalid operation is reported with its line number and exits with 64", async () => {
    expect(await check(`${good}{"client":1}\n`)).toEqual({
      exitCode: 64,
      output: "",
      stderr: 'error: line 3: expected a field "call", got none\n',
    });
  });

  test("an invalid fault record is reported with its line number and exits with 64", async () => {
    const { exitCode, stderr } = await check(`${good}{"fault":"cut","from":2,"until":1}\n`);
    expect(exitCode).toBe(64);
    expect(stderr).toBe('error: line 3: expected "until" at or after "from", got 1 before 2\n');
  });

  test("--output json reports a parse error with its line number", async () => {
    const { exitCode, output } = await check(`${good}nonsense\n`, "--output", "json");
    expect(exitCode).toBe(64);
    expect(JSON.parse(output)).toEqual({
      error: 'expected one JSON object, got "nonsense"',
      line: 3,
    });
  });

  test("a history with invalid UTF-8 exits with 64", async () => {
    const bytes = Buffer.concat([Buffer.from(good), Buffer.from([0xff, 0x0a])]);
    const { exitCode, stderr } = await check(bytes);
    expect(exitCode).toBe(64);
    expect(stderr).toContain("error: line 3: expected UTF-8 text, got other bytes; save the file");
  });

  test.each([
    ["an empty file", "", "line 1: expected at least one operation, got an empty file"],
    [
      "only a fault",
      lines({ fault: "cut off", from: 1 }),
      "line 1: expected at least one operation",
    ],
    [
      "an HTML error page",
      "<!DOCTYPE html>\n<title>Not found",
      "line 1: expected operations, got HTML",
    ],
    ["a truncated download", good.slice(0, -20), "line 2: expected one JSON object, got"],
    [
      "a JSON array",
      `[${good.trim().replace("\n", ",")}]`,
      "line 1: expected one operation a line, got a list",
    ],
    [
      "a comma after an object",
      good.replace("}\n", "},\n"),
      "line 1: expected one JSON object, got",
    ],
    // Concatenated gzip members decompress to a single file.
    [
      "gzip data that exceeds the size limit when decompressed",
      Buffer.concat(Array.from({ length: 9 }, () => compressedZeros)),
      "line 1: expected at most 128 MiB of text, got more",
    ],
    [
      "truncated gzip data",
      gzipSync(good).subarray(0, 60),
      "line 1: cannot decompress the gzip data",
    ],
  ])("check-history rejects %s with exit code 64", async (_what, input, reason) => {
    const { exitCode, stderr } = await check(input);
    expect({ exitCode, stderr }).toEqual({
      exitCode: 64,
      stderr: expect.stringContaining(`error: ${reason}`) as string,
    });
  });

  test("the error suggests truncation only if the file ends within a line", async () => {
    expect((await check(good.slice(0, -20))).stderr).toContain(
      "the file ends within this line, so it may be truncated",
    );
    expect((await check(`${good}nonsense\n`)).stderr).not.toContain(
      "the file ends within this line",
    );
  });

  test("a missing file or a missing file argument exits with 64", async () => {
    const { exitCode, stderr } = await runCli(["check-history", join(directory, "none")]);
    expect(exitCode).toBe(64);
    expect(stderr).toMatch(/^error: cannot read .*none: ENOENT/);
    expect((await runCli(["check-history"])).exitCode).toBe(64);
  });
});
