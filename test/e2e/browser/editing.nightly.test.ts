/** Follows the rest of "Change the algorithm" on real processes, and makes mistakes while editing. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startChildProcess } from "../processes/spawn.ts";
import {
  beginExperiment,
  button,
  checkout,
  choose,
  CORE,
  EDITS,
  expectCause,
  GUIDE,
  page,
  playground,
  put,
  region,
  save,
  startOverWithEdit,
  useEditedCheckout,
} from "./edited-checkout.ts";

useEditedCheckout();

const ELECTION = "packages/raft/src/election.ts";
const WIN = 'core.role = "leader";';

const setEndpoint = (nodeId: string) =>
  page.getByRole("combobox", { name: "Endpoint" }).selectOption(nodeId);
const leader = () => button(/^Node \d, leader, term \d+, running/);

async function runBeforeWinning(code: string): Promise<void> {
  save(ELECTION, WIN, code + WIN);
  await startOverWithEdit(code === "" ? "Start over" : undefined);
}

test.for([CORE, "packages/server/src/process.ts"])(
  "a syntax error in %s is shown with its line until it is undone",
  async (file) => {
    const overlay = page.locator("vite-error-overlay");
    save(file, "", "\nif (true {\n");
    await overlay.getByText(`${file}:2:`).first().waitFor();
    expect(await page.getByText("Check the connection").count()).toBe(0);
    save(file);
    await overlay.waitFor({ state: "detached" });
    await leader().waitFor();
  },
);

test("an edit is offered if an editor replaces the file, and withdrawn after an undo", async () => {
  const file = "apps/node/src/main.ts";
  const offer = button("Start over with your edit");
  const original = readFileSync(join(checkout, file), "utf8");
  // A watcher can lose a file once it has been replaced, so replace it twice.
  for (const text of [`${original}console.log(1);`, `${original}console.log(2);`]) {
    writeFileSync(join(checkout, `${file}~`), text);
    renameSync(join(checkout, `${file}~`), join(checkout, file));
    await offer.waitFor();
    save(file);
    await offer.waitFor({ state: "detached" });
  }
});

test("an edit without a file event is found when the page regains the focus", async () => {
  // Vite's watcher ignores folders of this name, as if the file system sent no events.
  const folder = join(checkout, "apps/node/src/test-results");
  const offer = button("Start over with your edit");
  mkdirSync(folder);
  writeFileSync(join(folder, "unwatched.ts"), "if (true {");
  save("apps/node/src/main.ts", "", 'import "./test-results/unwatched.ts";\n');
  await page.locator("vite-error-overlay").waitFor();
  writeFileSync(join(folder, "unwatched.ts"), "console.log(1);");
  await page.evaluate('dispatchEvent(new Event("focus"))');
  await page.locator("vite-error-overlay").waitFor({ state: "detached" });
  await offer.waitFor();
  save("apps/node/src/main.ts");
  await offer.waitFor({ state: "detached" });
});

test("an exception while the core loads is shown until it is undone", async () => {
  save(CORE, "", "oops;");
  await button("Start over with your edit").waitFor();
  await page.reload();
  await page.getByText(/oops is not defined.*core\.ts/).waitFor();
  save(CORE);
  await leader().waitFor();
});

test("an exception and an endless loop are shown, and undoing them is enough", async () => {
  await runBeforeWinning("oops;");
  await region("What happened").getByText("oops is not defined").first().waitFor();
  expect(playground.running.output()).toMatch(/\[node \d\] +at becomeLeader/);
  await runBeforeWinning("for (;;);");
  await region("What happened").getByText("stopped responding").first().waitFor();
  await runBeforeWinning("");
  await leader().waitFor();
  expect(await page.getByText("edited code").count()).toBe(0);
});

test("Elections keeps its setting after an edit that ends the nodes at their first vote", async () => {
  save(CORE, EDITS[0]![1], "noVote;");
  await button("Start over with your edit").click();
  await region("What happened").getByText("noVote is not defined").first().waitFor();
  await region("What happened").getByText("as in the paper").waitFor();
});

test("after an edit that commits without a majority, Why? shows the commit and the edit", async () => {
  const { line, leaderId } = await beginExperiment(2);
  await choose(leaderId, "Isolate");
  await playground.leader([leaderId]);
  await setEndpoint(leaderId);
  await button("Put").click();
  await expectCause("state-machine safety", /commit/, line);
});

test("after an edit that reads without a confirmation, Why? shows the read and the edit", async () => {
  const { line, leaderId } = await beginExperiment(3);
  await choose(leaderId, "Isolate");
  await setEndpoint((await playground.leader([leaderId])).id);
  await put();
  await setEndpoint(leaderId);
  await button("Get").click();
  await expectCause("linearizability", /confirm|read/, line);
});

test("a harmless edit prints its output, and What if still works", async () => {
  save(CORE);
  await runBeforeWinning('console.log("I won");');
  await leader().waitFor();
  expect(playground.running.output()).toMatch(/^\[node \d\] I won$/m);
  await button("Freeze").click();
  await button("What if…").click();
  await page.getByText("Simulated from your cluster").waitFor();
  save(ELECTION);
});

test("a lesson on the real cluster says to restart the nodes", async () => {
  await page.goto("about:blank");
  save(CORE, "", "// An edit.\n");
  await page.goto(`${playground.url}/?lesson=a-write&real`);
  await page.getByText("Restart them to run your edit").waitFor();
  expect(await button("Start over with your edit").count()).toBe(0);
});

test.for([1, 2, 3])(
  "the guide's simulation links to the failed step of experiment %i",
  async (number) => {
    await page.goto("about:blank");
    const [, before, after] = EDITS[number - 1]!;
    save(CORE, before, after);
    const args = / simulate (--.*)/.exec(GUIDE)![1]!.split(" ");
    const simulation = startChildProcess(
      process.execPath,
      ["apps/simulate/src/main.ts", ...args],
      checkout,
    );
    expect(await simulation.ended).toBe(1);
    expect(simulation.output()).toMatch(/--seed \d+/);
    await page.goto(
      playground.url +
        simulation
          .output()
          .match(/\/\?life=\S+/g)!
          .at(-1)!,
    );
    const [, seconds] = [...simulation.output().matchAll(/ at (\d+\.\d)\d+ s:/g)].at(-1)!;
    await page
      .locator(".tape-clock", { hasText: `00:${seconds!.padStart(4, "0")}` })
      .first()
      .waitFor();
    await button("Why?").click();
    await region("Walkthrough")
      .locator("[aria-current=step]")
      .getByText("The check failed here")
      .waitFor();
    await button("Code").click();
    await page.locator("pre").filter({ hasText: after!.trim() }).first().waitFor();
  },
);

test("a challenge says that it runs the edit, and does not call it correct Raft", async () => {
  await page.goto("about:blank");
  save(CORE, EDITS[0]![1], EDITS[0]![2]);
  await page.goto(`${playground.url}/?challenge=blind-voter`);
  await page.getByText("This challenge runs your edited code").waitFor();
  await button("Show a solution").click();
  await button("Replay with the rule").click();
  await page.getByText("These actions reach the goal on your edited code too.").waitFor();
  expect(await region("Challenge").innerHTML()).not.toContain("correct Raft");
});

test("a lesson whose nodes elect no leader names the edit as the likely cause", async () => {
  await page.goto("about:blank");
  save(CORE, EDITS[0]![1], "return false;");
  await page.goto(`${playground.url}/?lesson=a-write`);
  await region("Lesson").getByText("Your edit of packages/raft is the likely cause").waitFor();
});
