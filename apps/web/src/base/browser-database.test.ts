/** Tests the outcome of a write to IndexedDB. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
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

/** Closes the latest connection as a browser does. */
let closeConnection = (): void => {};

function createConnection(): EventTarget {
  const connection = Object.assign(new EventTarget(), { transaction: createTransaction });
  closeConnection = () => {
    connection.transaction = () => {
      throw new DOMException("The database connection is closing.", "InvalidStateError");
    };
    connection.dispatchEvent(new Event("close"));
  };
  return connection;
}

beforeEach(
  () => void vi.stubGlobal("indexedDB", { open: () => createRequest(createConnection()) }),
);
afterEach(() => void vi.unstubAllGlobals());

test.each([
  ["complete", true],
  ["abort", false],
])(
  "a write whose request succeeds before the event %s resolves with %s",
  async (event, isStored) => {
    ending = event;
    expect(await writeDatabase("lesson", 1)).toBe(isStored);
  },
);

test("a write opens a new connection after the browser has closed the previous one", async () => {
  ending = "complete";
  await writeDatabase("lesson", 1);
  closeConnection();
  expect(await writeDatabase("lesson", 2)).toBe(true);
});
