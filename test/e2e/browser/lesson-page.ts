/**
 * Follows a lesson in the browser by reading its checklist, and checks that each control that it
 * needs is highlighted and can be reached without scrolling.
 */
import type { Locator, Page } from "playwright-core";

/** Waits until the control is not covered or outside the viewport, and then returns it. */
async function inView(control: Locator, isHighlighted = true): Promise<Locator> {
  const target = isHighlighted ? control.and(control.page().locator("[data-highlight]")) : control;
  await control.page().waitForFunction(
    (element) => {
      const { x, y, width, height } = element!.getBoundingClientRect();
      return element!.contains(
        element!.ownerDocument.elementFromPoint(x + width / 2, y + height / 2),
      );
    },
    await target.elementHandle(),
  );
  return control;
}

/** Activates a button, with the mouse or with the keyboard. */
type Press = (control: Locator) => Promise<void>;

async function chooseFromMenu(page: Page, node: Locator, item: string, press: Press) {
  await press(await inView(node));
  await press(await inView(page.getByRole("menuitem", { name: item })));
}

/** Delivers red first to one replica of the sketch, and blue first to the other. */
async function deliverInOppositeOrders(page: Page, press: Press): Promise<void> {
  for (const delivery of ["A red", "B blue", "A blue", "B red"]) {
    const [replica, value] = delivery.split(" ");
    const group = page.getByRole("group", { name: `Replica ${replica}` });
    await press(await inView(group.getByRole("button", { name: value! }), false));
  }
}

/**
 * Performs one checklist item, or one repetition of it, without waiting for the item to complete.
 */
async function perform(page: Page, item: string, press: Press): Promise<void> {
  const [, name, value] = /set (.+) to (.+)\.$/u.exec(item) ?? [];
  const [, button] =
    /^Press (Step|Freeze|Unfreeze|Partition|Heal all|Add node)/u.exec(item) ??
    /^(Put|Get) /u.exec(item) ??
    [];
  const [, verb] = /^(\w+) (?:every )?node/u.exec(item) ?? /choose (.+)\.$/u.exec(item) ?? [];
  const ownButton = page.locator(".checklist [aria-current=step] button");
  if ((await ownButton.count()) > 0) await press(await inView(ownButton, button !== "Step"));
  else if (item.startsWith("Deliver")) await deliverInOppositeOrders(page, press);
  else if (name !== undefined && value !== undefined) {
    await (await inView(page.locator(`[data-control="${name}"]`))).selectOption({ label: value });
  } else if (button !== undefined) {
    await press(await inView(page.getByRole("button", { name: button, exact: true })));
  } else if (verb === "Crash" || verb === "Restart") {
    const buttons = page.getByRole("button", {
      name: `${verb} node ${/\d/u.exec(item)?.[0] ?? ""}`,
    });
    await press(await inView(buttons.and(page.locator("[data-highlight]"))));
  } else if (verb !== undefined) {
    const [, id] = /node (\d)/u.exec(item) ?? [];
    const nodes = page.getByRole("button", { name: new RegExp(`^Node ${id ?? "\\d"},`, "u") });
    await chooseFromMenu(page, nodes.and(page.locator("[data-highlight]")), verb, press);
  }
}

/** Holds the N key, which steps time, until the checklist item is no longer the current one. */
async function holdN(page: Page, current: Locator): Promise<void> {
  while ((await current.count()) > 0) await page.keyboard.down("n");
  await page.keyboard.up("n");
}

/**
 * Follows the open lesson to the end of its question, and returns the result of each step. It
 * chooses the first option of every prediction.
 */
export async function followLesson(
  page: Page,
  press: Press = (control) => control.click(),
): Promise<readonly string[]> {
  const lesson = page.getByRole("region", { name: "Lesson" });
  const next = lesson.getByRole("button", { name: "Next", exact: true });
  const result = lesson.locator(".step-result");
  const current = lesson.locator("[aria-current=step]");
  const option = lesson.getByRole("group", { name: "Predict" }).getByRole("button").first();
  const results: string[] = [];
  for (;;) {
    await lesson.getByRole("img", { name: `Step ${results.length + 1} of` }).waitFor();
    if ((await option.count()) > 0) {
      await press(await inView(option, false));
      await lesson.getByText("You predict:").waitFor();
    }
    for (;;) {
      const [item] = await current.allTextContents();
      if (item === undefined) break;
      const thisItem = current.filter({ hasText: item });
      // The first step uses the N key, and later ones the checklist's own button.
      if (item.includes("hold N") && results.length === 0) await holdN(page, thisItem);
      else await perform(page, item.trim(), press);
      if (!item.includes("every node.")) await thisItem.waitFor({ state: "detached" });
    }
    results.push(await result.innerText());
    if ((await next.count()) === 0) return results;
    await press(await inView(next, false));
  }
}
