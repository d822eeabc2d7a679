/** Tests the web UI of a playground that was started with `--state-machine`. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { clientForm, clientResult, guide, page, resultWith, story } from "./current-page.ts";
import { useLivePage } from "./live-page.ts";

const file = join(mkdtempSync(join(tmpdir(), "stock-")), "stock.ts");
writeFileSync(
  file,
  `import { defineStateMachine } from "raftarium/server";
  export default defineStateMachine({
    name: "stock",
    initial: () => ({ stock: new Map<string, number>() }),
    apply({ stock }, { item, count, later }: { item: string; count: number; later?: number }, context) {
      if (later !== undefined) context.schedule(item, context.timeMs, { item, count: later });
      if (item === "job") context.enqueue("order", { type: "order" });
      if (count < 0) throw new RangeError('negative count: expected at least 0 of "' + item + '", got ' + count);
      return stock.set(item, count).size;
    },
    query: ({ stock }, item: string) => stock.get(item),
  });`,
);

// A single node stays the leader however slow the host is.
const visit = useLivePage(["--nodes", "1", "--speed", "1", "--state-machine", file]);

async function send(field: string, button: string, text: string): Promise<void> {
  await clientForm().getByRole("textbox", { name: field }).fill(text);
  await clientForm().getByRole("button", { name: button, exact: true }).click();
}

test("the client form proposes and queries JSON, and the log and the table show the outcome", async () => {
  await visit();
  await guide().filter({ hasText: "Type a command, and press Propose." }).waitFor();
  await clientForm().locator("[data-highlight]", { hasText: "Propose" }).waitFor();
  await send("Command", "Propose", "{item: bolt}");
  await expect.poll(() => clientResult().innerText()).toContain("The command is not valid JSON");
  await send("Command", "Propose", '{"item": "bolt", "count": 41}');
  await expect.poll(() => clientResult().locator(".gain").allInnerTexts()).toEqual(["1"]);
  await send("Command", "Propose", '{"item": "bolt", "count": -1}');
  await expect.poll(() => clientResult().innerText()).toContain("RangeError: negative count");
  expect(await clientResult().innerText()).toMatch(/^✗ Failed/);
  await resultWith('Failed {item: "bolt", count: -1}').waitFor();
  const step = guide().filter({ hasText: /^The last write failed\. .*count: 41/ });
  await step.waitFor();
  await send("Query", "Query", '"bolt"');
  await expect.poll(() => clientResult().locator(".gain").allInnerTexts()).toEqual(["41"]);

  // The cells fit these long commands, so the first one has scrolled out of view.
  await page.getByRole("grid").press("Home");
  await page.getByRole("gridcell", { name: /count: 41/ }).waitFor();
  await page.getByRole("tab", { name: "Store" }).click();
  await page.getByRole("row", { name: /stock\.bolt 41/ }).waitFor();
  expect(await clientForm().getByRole("button", { name: "Put" }).count()).toBe(0);

  await page.reload();
  await step.waitFor();
  const rejected = story().getByRole("listitem").filter({ hasText: "count: -1" });
  await expect.poll(() => rejected.innerText()).toContain('expected at least 0 of "bolt", got -1');
  expect(await rejected.innerText()).toMatch(/^✗ Failed [^$]*$/);

  await send("Command", "Propose", '{"$map": 5}');
  await resultWith(/Failed a malformed command.*It could not be decoded/s).waitFor();
});

test("What happened reports a timer that fires, and the error of one that fails", async () => {
  await visit();
  await send("Command", "Propose", '{"item": "nut", "count": 1, "later": 2}');
  await story().getByText('The timer "nut" fired').waitFor();
  await send("Command", "Propose", '{"item": "pin", "count": 1, "later": -3}');
  const failed = story().getByRole("listitem").filter({ hasText: 'The timer "pin" failed' });
  await expect.poll(() => failed.allInnerTexts()).toEqual([expect.stringContaining("got -3")]);
  expect(await failed.innerText()).toContain("The timer is kept, and is tried again after");

  await send("Command", "Propose", '{"item": "job", "count": 1}');
  await resultWith(/Committed.*"job"/).waitFor();

  await page.reload();
  await page.getByRole("tab", { name: "Timers" }).click();
  await page.getByRole("row", { name: /^"order" .* a job: pending/ }).waitFor();
  await page.getByText("A playground runs no handlers").waitFor();
  await page.getByRole("cell", { name: /^in [\d.]+ m?s, after attempt/ }).waitFor();
  await page.getByRole("row", { name: /^"pin" .* after attempt \d+ RangeError/ }).waitFor();
  const fired = story().getByRole("listitem").filter({ hasText: 'The timer "nut" fired' });
  if ((await fired.getByRole("button", { name: "Replay" }).count()) === 0)
    await fired.getByRole("button", { name: "Details" }).click();
  await fired.getByRole("button", { name: "Replay" }).click();
  const walkthrough = page.getByRole("region", { name: "Walkthrough" });
  await walkthrough
    .getByText('Its changes: stock.nut = 2; no timer or job "nut" is pending.')
    .waitFor();
  expect(await walkthrough.getByRole("list", { name: "Steps" }).innerText()).toMatch(
    /runs apply for the due timer's command.*appends the outcome.*commits.*applies/s,
  );
});
