/** Tests that a write to IndexedDB has the outcome of its transaction, and not that of its request. */
import { expect, onTestFinished, test, vi } from "vitest";
import { writeDatabase } from "./browser-database.ts";

/** The event with which the next transaction ends. */
let ending = "";

/** Returns a request that succeeds in the next task, and then calls `onSuccess`. */
function createRequest(result: unknown, onSuccess?: () => void): EventTarget {
  const request = Object.assign(new EventTarget(), { result });
  setTimeout(() => {
    request.dispatchEvent(new Event("success"));
    onSuccess?.();
  });
  return request;
}

function createTransaction(): EventTarget {
  const transaction = new EventTarget();
  const end = () => void setTimeout(() => transaction.dispatchEvent(new Event(ending)));
  const store = { put: (_: unknown, key: string) => createRequest(key, end) };
  return Object.assign(transaction, { objectStore: () => store });
}

test.each([
  ["complete", true],
  ["abort", false],
])(
  "a write whose request succeeds before the event %s resolves with %s",
  async (event, isStored) => {
    vi.stubGlobal("indexedDB", { open: () => createRequest({ transaction: createTransaction }) });
    onTestFinished(() => void vi.unstubAllGlobals());
    ending = event;
    expect(await writeDatabase("lesson", 1)).toBe(isStored);
  },
);
