/** Takes a learner's path through the controls of challenges, a lesson and a laptop's Outages tab. */
import { expect, test } from "vitest";
import { button, clickNodeMenuItem, nodeButton, page, resultWith } from "./current-page.ts";
import { frozenUrl, useSimulatedPage } from "./simulated-page.ts";
import { advanceUntil } from "./simulation-clock.ts";

const open = useSimulatedPage();

test("the confident reader is won without typing, and Start over restores its form", async () => {
  await open("?challenge=confident-reader");
  const endpoint = page.getByRole("combobox", { name: "Endpoint" });
  await clickNodeMenuItem("1", "Isolate");
  await clickNodeMenuItem("2", "Time out now");
  await advanceUntil(nodeButton(2, "leader"));
  await endpoint.selectOption("2");
  await button("Put").click();
  await advanceUntil(resultWith("Committed"));
  await endpoint.selectOption("1");
  await button("Get").click();
  await page.getByText("Goal reached").waitFor();
  await button("Start over").click();
  await expect.poll(() => endpoint.inputValue()).toBe("");
});

test("a solved challenge offers a named link later, and a reload keeps an attempt after that link", async () => {
  await open("?challenge=double-voter");
  for (const nodeId of ["1", "2"]) await clickNodeMenuItem(nodeId, "Time out now");
  await advanceUntil(page.getByText("Hand in your solution"));
  await page.goto(page.url().replace("?", "?theme=dark&"));
  await page.evaluate("void (navigator.clipboard.write = () => Promise.reject())");
  await page.getByLabel("Your name").fill("<b>Ann");
  await page.keyboard.press("Enter");
  await page.goto(await page.locator(".created-link").innerText());
  await page.getByText("The solution of <b>Ann reaches the goal.").waitFor();
  await button("Start over").click();
  await button("Hint").waitFor();
  await page.getByText("Hand in your earlier solution").waitFor();
  await clickNodeMenuItem("3", "Crash");
  await button("Take back action 1").waitFor();
  await page.reload();
  await page.getByRole("list", { name: "Your actions" }).getByText("Crash node 3").waitFor();
  page.once("dialog", (dialog) => void dialog.accept());
  await button("Delete my solution").press("Enter");
  await page.getByRole("form", { name: "Hand in" }).waitFor({ state: "detached" });
  expect(await page.evaluate("Object.values(localStorage).join()")).not.toMatch(/Ann|[\w-]{40}/);
});

test("a stale read in a free simulation brings a red headline and Why?", async () => {
  const request = (operation: "put" | "get", value: string, nodeId: number) => {
    const fields = { key: "fruit", serializable: false, once: false, timeoutMs: 500 };
    const requestId = `${operation}-${value}`;
    return {
      kind: "request",
      request: { ...fields, operation, value, nodeId, requestId },
    } as const;
  };
  const actions = [
    { kind: "campaign", nodeId: 1 },
    request("put", "pear", 1),
    { kind: "partition", groups: [[1], [2, 3]] },
    request("put", "plum", 2),
  ] as const;
  await open(frozenUrl(3, actions, { without: "confirm-reads", elections: "basic" }));
  await page.getByRole("button", { name: "Safety checks: passing" }).click();
  await page.getByText("Other violations of linearizability are not checked").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("combobox", { name: "Endpoint" }).selectOption("1");
  await button("Get").click();
  await page.locator(".sentence.broken").getByText("linearizability").waitFor();
  await button("Why?").click();
  await page.getByRole("region", { name: "Walkthrough" }).getByText("led to a violation").waitFor();
});

test("at real time, Unfreeze skips no step of a lesson, and a second press stops it", async () => {
  await open("?lesson=a-write");
  const lesson = page.getByRole("region", { name: "Lesson" });
  await lesson.getByText("Send a write").waitFor();
  await page.getByLabel("Speed").selectOption("1");
  await button("Put").click();
  await lesson.getByText("has not responded yet").waitFor();
  await button("Next").click();
  await lesson.getByText("Replicate it").waitFor();
  // Both presses are in one task, so that the second one stops the stepping after its first event.
  await page.evaluate(
    `for (const key of "ff") document.dispatchEvent(new KeyboardEvent("keydown", { key }))`,
  );
  await button("Unfreeze").waitFor();
  expect(await lesson.innerText()).not.toContain("Done.");
  await button("Unfreeze").click();
  await lesson.getByText("have the entry on disk").waitFor();
  await button("Next").click();
  await lesson.getByText("Commit it").waitFor();
  expect(await lesson.innerText()).toContain("When will the client get its response?");
});

test("on a laptop, Outages shows the axis of its plot beside the clients", async () => {
  const client = { name: "worker-1", does: "lock", key: "job", nodeId: null } as const;
  const url = frozenUrl(5, [
    { kind: "client", client },
    { kind: "steady-writes", running: true },
    { kind: "crash", nodeId: 2 },
  ]);
  await open(url, { viewport: { width: 1366, height: 657 } });
  await page.getByRole("tab", { name: "Outages" }).click();
  await page.getByText("Writes stopped for").waitFor();
  await page.locator(".stage").getByText("worker-1 has the lock").waitFor();
  const [tab, plot] = await Promise.all(
    [".log-area", ".plot"].map(async (selector) => (await page.locator(selector).boundingBox())!),
  );
  expect(plot!.y + plot!.height).toBeLessThanOrEqual(tab!.y + tab!.height);
});

test("a solution that is stopped and then run to its goal earns no credit", async () => {
  await open("?challenge=double-voter");
  await button("Show a solution").click();
  await nodeButton(2, "candidate").waitFor();
  await button("Stop the replay").click();
  await advanceUntil(page.getByText("Goal reached"));
  await page.getByText("earns no credit").waitFor();
  expect(await page.evaluate("localStorage['raftarium.challenge.double-voter']")).toBeUndefined();
  // A damaged link starts no run, so the solution's run is still the saved one afterward.
  await page.waitForFunction("JSON.parse(sessionStorage['raftarium.simulated']).isReplay");
  await page.goto(`${page.url()}&solution=cut`);
  await page.getByText("This link is damaged").first().waitFor();
  await page.goBack();
  await clickNodeMenuItem("3", "Crash");
  await button("Take back action 1").waitFor();
  expect(await page.getByRole("list", { name: "Your actions" }).getByRole("listitem").count()).toBe(
    1,
  );
});

test("an exercise keeps the missing rule of its moment, and a double click adds a problem once", async () => {
  await open(frozenUrl(3, [], { without: "confirm-reads", editor: "" }));
  await page.getByLabel("Title").fill("Elect");
  await page.getByLabel("Start from").selectOption("moment");
  await page.getByRole("spinbutton", { name: "Node N" }).fill("3");
  await button("Create the link").click();
  const link = await page.getByRole("link", { name: "Try it" }).getAttribute("href");
  expect(new URL(link!).searchParams.get("without")).toBe("confirm-reads");
  await button("Add to the set").click();
  await page.getByText("Exercise: Elect").waitFor();
  await button("Add to the set").dblclick({ delay: 200 });
  await page.getByLabel("Introduction").fill("Last");
  await button("Add to the set").click();
  await page.getByText("This question is now problem 3 of your set.").waitFor();
});
