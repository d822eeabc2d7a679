/** Tests the demonstrations of a lecture on a simulated cluster. */
import { expect, test } from "vitest";
import {
  button,
  clickNodeMenuItem,
  displayedLeaderId,
  nodeButton,
  page,
  resultWith,
  story,
} from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const open = useSimulatedPage();

async function startOver(answer: "accept" | "dismiss"): Promise<void> {
  page.once("dialog", (dialog) => void dialog[answer]());
  await button("More").click();
  await page.getByRole("menuitem", { name: "Start over" }).click();
}

test("a stale leader stays under the paper's elections and catches up by snapshot, and Start over keeps only the elections", async () => {
  await open(frozenUrl(3));
  const staleId = await displayedLeaderId();
  await button("Faults and settings").click();
  await page.getByRole("combobox", { name: "Elections" }).selectOption("as in the paper");
  await page.getByRole("combobox", { name: "Elections" }).press("Escape");
  expect(await page.locator(":focus").innerText()).toBe("Faults and settings");
  const elections = story().getByText("without PreVote and CheckQuorum, as in the paper");
  await elections.waitFor();
  await button("Partition").click();
  await advanceUntil(page.getByText(`Node ${staleId} still believes that it leads`), {
    stepMs: 1000,
  });
  await button("Put").click();
  await advanceUntil(resultWith(/^✓ Committed/));
  for (const id of ["1", "2", "3"].filter((each) => each !== staleId)) {
    await clickNodeMenuItem(id, "More actions", "Take a snapshot");
    await advanceUntil(story().getByText(`Node ${id} took a snapshot`));
  }
  expect(await nodeButton(staleId, "leader").count()).toBe(1);
  await button("Heal all").click();
  await advanceUntil(
    story()
      .getByRole("listitem")
      .filter({ hasText: /caught up to entry \d+ by snapshot/ })
      .getByRole("button", { name: "Replay" }),
  );

  await startOver("dismiss");
  await button("Get").click();
  await advanceUntil(resultWith(/Read\s+fruit = /));
  await Promise.all([page.waitForEvent("load"), startOver("accept")]);
  await displayedLeaderId();
  expect(await nodeButton("\\d").count()).toBe(3);
  expect(await page.getByText(/fruit ?=/).count()).toBe(0);
  await elections.waitFor();
});
