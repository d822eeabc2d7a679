/** Tests that a definition's `Date` follows the playground's cluster time. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { base64Of, startPlayground, textOf } from "./playground.ts";
import { eventually } from "./spawn.ts";

test("apply and query read a clock that slow motion holds back", async () => {
  const file = join(mkdtempSync(join(tmpdir(), "clock-")), "clock.ts");
  writeFileSync(
    file,
    `import { defineStateMachine } from "raftarium/server";
    const { now } = Date;
    export default defineStateMachine({
      name: "clock",
      initial: () => ({}),
      apply: (_state, _command, { timeMs }) => [Date.now() - timeMs, now() - Date.now()],
      query: () => now() - Date.now(),
    });`,
  );
  // A single node stays the leader however slow the host is.
  const args = ["--nodes", "1", "--speed", "0.5", "--state-machine", file];
  const playground = await startPlayground(args);
  onTestFinished(() => playground.close());
  const call = async (method: string, request: string, response: string): Promise<unknown> => {
    const answer = await fetch(
      `${playground.url}/raftarium.machine.v1.StateMachineService/${method}`,
      {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ [request]: base64Of("null") }),
      },
    );
    return JSON.parse(textOf(((await answer.json()) as Record<string, string>)[response]!));
  };
  const lags = async () =>
    ((await call("Query", "question", "answer")) as number) > 200 || undefined;
  await eventually("the query's clock to fall behind the host's", lags);
  const [offsetMs, lagMs] = (await call("Propose", "command", "result")) as number[];
  expect(offsetMs).toBe(0);
  expect(lagMs).toBeGreaterThan(200);
});
