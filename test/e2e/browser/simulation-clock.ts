/** Advances a page's simulation by exact amounts, so that a run does not depend on the host's speed. */
import type { Locator, Page } from "playwright-core";

/** The simulated time after which a condition counts as never met. */
const WAIT_MS_MAX = 20_000;
/** The host's time for the worker's response to one request, which normally takes milliseconds. */
const RESPONSE_TIMEOUT_MS = 20_000;

/**
 * Defines `advanceSimulation` in the page. It sends the worker the `play` request with which a
 * challenge shows its solution, and which returns to the earlier speed afterward. The web UI ignores
 * the responses, because its own request ids are positive. It renders them within two frames.
 */
const DEFINE_ADVANCE = `{
  let session;
  window.Worker = class extends Worker {
    postMessage(message, ...rest) {
      if (message.kind === "begin" || message.kind === "restore") session = this;
      super.postMessage(message, ...rest);
    }
  };
  const call = (request) => new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(
      "expected a response to " + request.kind + " within ${RESPONSE_TIMEOUT_MS} ms, but the page shows:\\n" + document.body.innerText,
    )), ${RESPONSE_TIMEOUT_MS});
    session.addEventListener("message", function receive({ data }) {
      if (data.id !== -1) return;
      clearTimeout(timer);
      session.removeEventListener("message", receive);
      resolve(data.answer);
    });
    session.postMessage({ ...request, id: -1 });
  });
  window.advanceSimulation = async (durationUs) => {
    const { futures, hereId } = await call({ kind: "keep" });
    const untilUs = futures.find(({ id }) => id === hereId).endUs + durationUs;
    await call({ kind: "play", actions: [], untilUs, speed: 20 });
    await new Promise(requestAnimationFrame);
    await new Promise(requestAnimationFrame);
  };
}`;

/** Prepares a page for `advanceUntil`. Call it before the page loads the web UI. */
export async function installSimulationClock(page: Page): Promise<void> {
  await page.addInitScript(DEFINE_ADVANCE);
}

/**
 * Advances simulated time by one or more steps, until an element is present or absent. A state that
 * lasts less than a step may be missed.
 */
export async function advanceUntil(
  element: Locator,
  { state = "attached", stepMs = 250 }: { state?: "attached" | "detached"; stepMs?: number } = {},
): Promise<void> {
  const page = element.page();
  for (let passedMs = 0; passedMs < WAIT_MS_MAX; passedMs += stepMs) {
    await page.evaluate(`advanceSimulation(${stepMs * 1000})`);
    if (state === ((await element.count()) > 0 ? "attached" : "detached")) return;
  }
  throw new Error(
    `expected ${element.toString()} to be ${state} within ${WAIT_MS_MAX} simulated ms, but the page shows:\n${await page.locator("body").innerText()}`,
  );
}

/**
 * Unfreezes the page at its lowest speed, for the controls and layouts that frozen time lacks. A
 * second on the host is then a simulated millisecond, so time still passes through `advanceUntil`.
 */
export async function unfreezeAtLowestSpeed(page: Page): Promise<void> {
  await page.getByLabel("Speed").selectOption("0.001");
  await page.getByRole("button", { name: "Unfreeze", exact: true }).click();
  await page.getByRole("button", { name: "Freeze", exact: true }).waitFor();
}
