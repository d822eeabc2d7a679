/** Tests `raft-client recording FILE`. */
import {
  health,
  intentTo,
  killed,
  stampObservations,
  role,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { EXIT_CODE } from "./exit-code.ts";
import { runCli } from "./testing/run.ts";

const recorded = (...events: readonly ObservationSpec[]): string =>
  stampObservations(events, 1_500_000)
    .map((observation) => `${JSON.stringify(observation)}\n`)
    .join("");
const recording = recorded(
  [1, health("running")],
  [1, role("leader", 3, { leaderId: 1 })],
  [1, killed],
);

test("the recording command prints each event with the seconds since the start", async () => {
  const { exitCode, output } = await runCli(["recording", "-"], { input: recording });
  expect(exitCode).toBe(EXIT_CODE.ok);
  expect(output).toMatch(/^ +1\.5 {2}Node 1 leads term 3/m);
  expect(output).toMatch(/^ +3\.0 {2}Node 1 was killed \(SIGKILL\)$/m);
  const json = await runCli(["--output", "json", "recording", "-"], { input: recording });
  expect(JSON.parse(json.output.trim().split("\n").at(-1) ?? "")).toMatchObject({ seconds: 3 });
});

test("the recording command escapes control characters and isolates right-to-left text", async () => {
  const put = (key: string, value: string): ObservationSpec => {
    const request = { requestId: key, description: `${key}=${value}`, write: true } as const;
    return [1, { kind: "request-started", ...request, intent: intentTo(key, value) }];
  };
  const input = recorded(put("a\u001b[2J", "b\u202e"), put("שלום", "123"));
  const { output } = await runCli(["recording", "-"], { input });
  expect(output).toContain("to put a\\u{1b}[2J = b\\u{202e}\n");
  expect(output).toContain("to put \u2068שלום\u2069 = 123\n");
});

test("the recording command exits with 64 if the file is missing or is not a recording", async () => {
  const { exitCode, stderr } = await runCli(["recording", "-"], { input: "Dear diary" });
  expect(exitCode).toBe(EXIT_CODE.usage);
  expect(stderr).toContain(
    "expected a recording of Raftarium (.jsonl.gz or .jsonl), got other text",
  );
  expect((await runCli(["recording", "/no/such/file"])).stderr).toContain("ENOENT");
});
