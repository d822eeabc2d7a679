/** Tests that a lesson and the client's line agree about a request that is slowed down or canceled. */
import { describe, expect, test } from "vitest";
import { button, page, resultWith } from "./current-page.ts";
import { playground, useLivePage } from "./live-page.ts";
import { useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const lesson = () => page.getByRole("region", { name: "Lesson", exact: true });

async function completeSteps(count: number): Promise<void> {
  for (let number = 1; number <= count; number += 1) {
    await lesson()
      .getByRole("img", { name: `Step ${number} of` })
      .waitFor();
    await button("Do it for me").click();
    await lesson().getByText("✓ Done").waitFor();
    await button("Next").click();
  }
}

describe("a simulated cluster", () => {
  const open = useSimulatedPage();

  test("a fenced write that is canceled is shown as failed", async () => {
    await open("?lesson=a-lock-that-expired");
    await completeSteps(2);
    await lesson()
      .getByRole("button", { name: /The store does/ })
      .click();
    await button("All controls").click();
    await button("Write as Bob").click();
    await resultWith("Committed").waitFor();
    await page.getByLabel("Speed").selectOption("0.001");
    await button("Write as Alice").click();
    await button("Stop waiting").press("Enter");
    await advanceUntil(resultWith(/Failed report = old.*condition was false/));
    await lesson().getByText("rejected Alice's").waitFor();
  });

  test("a pending put keeps its line after a reload", async () => {
    await open("?lesson=a-write");
    await lesson().getByRole("img", { name: "Step 1 of" }).waitFor();
    await button("Put").click();
    await page.waitForFunction("JSON.parse(sessionStorage['raftarium.lesson']).seen.length === 1");
    await page.reload();
    await resultWith("Waiting fruit = pear").waitFor();
  });
});

describe("real processes", () => {
  const visit = useLivePage(["--nodes", "3", "--speed", "0.2"]);

  test("the playground reports that the page has stopped waiting", async () => {
    await visit();
    await button("Freeze").click();
    await button("Unfreeze").waitFor();
    await button("Put").click();
    const listCanceled = async () =>
      [...(await playground.view()).requests.values()].map(({ isCanceled }) => isCanceled);
    await expect.poll(listCanceled).toEqual([undefined]);
    await button("Stop waiting").click();
    await expect.poll(listCanceled).toEqual([true]);
  });
});
