/** Tests the demonstrations of a lecture on a simulated cluster. */
import { expect, test } from "vitest";
import {
  clickNodeMenuItem,
  clientResult,
  displayedLeaderId,
  nodeButton,
  page,
  useSimulatedPage,
} from "./live-page.ts";

useSimulatedPage(3);

const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
const lines = () => page.getByRole("region", { name: "What happened" });

test("a stale leader stays under the paper's elections, and then catches up by snapshot", async () => {
  const staleId = await displayedLeaderId();
  await press("Faults and settings");
  await page.getByRole("combobox", { name: "Elections" }).selectOption("as in the paper");
  await page.getByRole("combobox", { name: "Elections" }).press("Escape");
  expect(await page.locator(":focus").innerText()).toBe("Faults and settings");
  await lines().getByText("without PreVote and CheckQuorum, as in the paper").waitFor();
  await press("Partition");
  await page.getByText(`Node ${staleId} still believes that it leads`).first().waitFor();
  await press("Put");
  await clientResult().getByText("Committed", { exact: true }).waitFor();
  for (const id of ["1", "2", "3"].filter((each) => each !== staleId)) {
    await clickNodeMenuItem(id, "More actions", "Take a snapshot");
    await lines().getByText(`Node ${id} took a snapshot`).waitFor();
  }
  expect(await nodeButton(staleId, "leader").count()).toBe(1);
  await press("Heal all");
  await lines()
    .getByRole("listitem")
    .filter({ hasText: /caught up to entry \d+ by snapshot/ })
    .getByRole("button", { name: "Replay" })
    .waitFor();
});

test("Start over empties the cluster only after a confirmation, and keeps the elections", async () => {
  await press("Put");
  const startOver = async (answer: "accept" | "dismiss"): Promise<void> => {
    page.once("dialog", (dialog) => void dialog[answer]());
    await press("More");
    await page.getByRole("menuitem", { name: "Start over" }).click();
  };
  await startOver("dismiss");
  await press("Get");
  await clientResult()
    .filter({ hasText: /Read\s+fruit = / })
    .waitFor();
  await Promise.all([page.waitForEvent("load"), startOver("accept")]);
  await displayedLeaderId();
  expect(await nodeButton("\\d").count()).toBe(3);
  expect(await page.getByText(/fruit ?=/).count()).toBe(0);
  await lines().getByText("without PreVote and CheckQuorum, as in the paper").waitFor();
});
