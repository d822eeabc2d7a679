/** Tests the timeout with which the page ends the retries of a write in a session. */
import { expect, onTestFinished, test, vi } from "vitest";
import { NO_RESPONSE, REQUEST_DEFAULTS, type ClusterCommands } from "../../commands/types.ts";
import { sendUntilCanceled } from "./send-request.ts";

// These modules need a browser.
vi.mock("../../state/challenge-navigation.ts", () => ({}));
vi.mock("../../state/lesson-navigation.ts", () => ({}));

test("a write in a session outlasts its timeout while time is frozen, and times out afterward", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const view = { frozen: true, speed: 0.5 };
  const timeline = { getState: () => ({ view }), subscribe: () => () => {} };
  const services = { timeline, source: { commands: { act: vi.fn() } }, simulation: null };
  const send: ClusterCommands["sendRequest"] = (_request, signal) =>
    new Promise((resolve) => {
      const response = { outcome: "unknown", message: "", tookMs: 0, ...NO_RESPONSE } as const;
      signal.addEventListener("abort", () => resolve(response));
    });
  const fields = { operation: "put", key: "k", value: "v", nodeId: null, requestId: "1" } as const;
  const request = { ...REQUEST_DEFAULTS, ...fields, once: true, timeoutMs: 1000 };
  const onEnd = vi.fn();
  void sendUntilCanceled(services as never, send, request).then(onEnd);
  await vi.advanceTimersByTimeAsync(60_000);
  view.frozen = false;
  await vi.advanceTimersByTimeAsync(1999);
  expect(onEnd).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(onEnd.mock.calls).toMatchObject([[{ response: { message: "no answer came in time" } }]]);
});
