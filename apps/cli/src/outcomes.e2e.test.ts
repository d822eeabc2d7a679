/** Tests that the exit code stays true if an endpoint goes away, a pipe closes or a lock is lost. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  COMMANDS,
  OFFLINE_COMMANDS,
  exampleOf,
  runScripted,
  serveEveryMethod,
} from "./testing/every-command.ts";

const LINES = [
  ...COMMANDS.filter((name) => !OFFLINE_COMMANDS.includes(name)).map(exampleOf),
  ...["put", "del", "txn", "propose"].map((name) => `${exampleOf(name)} --once`),
  "lock job true",
  "elect job",
];

/** The requests that only precede a command's effect. */
const PREPARATIONS = ["Status", "MemberList", "Range", "OpenSession"];

describe.each(LINES)("%s", (line) => {
  test("does not fail after a request that had an effect, whenever its endpoint goes away", async () => {
    const complete = await runScripted(line);
    expect(complete.exitCode).toBe(0);
    for (let answersMax = 1; answersMax < complete.answered.length; answersMax += 1) {
      const { exitCode, output, answered } = await runScripted(line, { answersMax });
      const hadEffect = answered.some((method) => !PREPARATIONS.includes(method));
      expect([exitCode === 1, output.includes('"failed"')], answered.join()).toEqual([
        !hadEffect,
        !hadEffect,
      ]);
    }
  });

  test("ends with its own exit code if its standard output is closed", async () => {
    expect(await runScripted(line, { closesOutput: true })).toMatchObject({ exitCode: 0 });
    const refused = await runScripted(line, { closesOutput: true, answersMax: 0 });
    expect(refused).toMatchObject({ exitCode: 1 });
  });
});

/** The first renewal finds that the lease has ended. */
const LOSS = { responses: { LeaseGrant: { TTL: 2n }, Renew: { TTL: 0n } } };

test.each([
  ["lock job", LOSS, 1],
  ["elect job me", LOSS, 1],
  ["lock job sleep 600", LOSS, 2],
  ["lease keep-alive 1", LOSS, 1],
  ["watch k", {}, 0],
  ["status --watch", {}, 0],
])(
  "the process of %s, whose reader has exited, has a true exit code",
  async (line, script, code) => {
    const { flags } = await serveEveryMethod(script);
    const argv = [
      join(import.meta.dirname, "main.ts"),
      ...flags,
      "--output=json",
      ...line.split(" "),
    ];
    const child = spawn(process.execPath, argv, { stdio: ["ignore", "pipe", "ignore"] });
    onTestFinished(() => void child.kill());
    child.stdout.destroy();
    expect(await once(child, "exit")).toEqual([code, null]);
  },
);

test("lock reports an unknown outcome if its lock is lost while its command runs", async () => {
  const { output } = await runScripted("lock job sleep 600", LOSS);
  expect(JSON.parse(output)).toMatchObject({ outcome: "unknown" });
});

test("lock exits with 128 plus the signal that killed its command", async () =>
  expect(await runScripted("lock job -- sh -c kill\t-9\t$$")).toMatchObject({ exitCode: 137 }));
