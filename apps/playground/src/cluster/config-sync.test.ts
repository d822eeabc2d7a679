/** Tests the coalescing and retrying of settings updates. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createConfigSync } from "./config-sync.ts";

let currentSettings = 1;
let running = true;
let sent: number[] = [];
let responses: { resolve: () => void; reject: (error: Error) => void }[] = [];

const link = {};
const requestSync = () => sync(1);
let sync: (nodeId: number) => Promise<void>;

beforeEach(() => {
  vi.useFakeTimers();
  currentSettings = 1;
  running = true;
  sent = [];
  responses = [];
  sync = createConfigSync({
    linkTo: () => (running ? link : undefined),
    send() {
      sent.push(currentSettings);
      return new Promise((resolve, reject) => responses.push({ resolve, reject }));
    },
  });
});

afterEach(() => {
  vi.useRealTimers();
});

test("settings changes made while a send is in flight are coalesced into one send", async () => {
  const first = requestSync();
  currentSettings = 2;
  const second = requestSync();
  currentSettings = 3;
  const third = requestSync();
  expect(sent).toEqual([1]);
  responses[0]?.resolve();
  await first;
  await expect.poll(() => sent).toEqual([1, 3]);
  responses[1]?.resolve();
  await Promise.all([second, third]);
  expect(sent).toEqual([1, 3]);
});

test("a failed settings send is retried until it succeeds", async () => {
  const first = requestSync();
  responses[0]?.reject(new Error("busy"));
  await expect(first).rejects.toThrow("busy");
  currentSettings = 2;
  await vi.advanceTimersByTimeAsync(500);
  responses[1]?.reject(new Error("busy"));
  await vi.advanceTimersByTimeAsync(500);
  responses[2]?.resolve();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(sent).toEqual([1, 2, 2]);
});

test("a sync for a node that is not running resolves without sending", async () => {
  running = false;
  await requestSync();
  expect(sent).toEqual([]);
});

test("a sync that waits behind a failed send is resolved by the next send", async () => {
  const first = requestSync();
  const second = requestSync();
  responses[0]?.reject(new Error("busy"));
  await expect(first).rejects.toThrow("busy");
  await expect.poll(() => sent).toHaveLength(2);
  responses[1]?.resolve();
  await second;
});
