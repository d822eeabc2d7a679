/** Tests for the client panel's validation, concurrency limit and result text. */
import { describe, expect, test } from "vitest";
import { EMPTY_VIEW, type ObservationBody } from "@raftarium/observer";
import type { ClientResponse } from "../../commands/types.ts";
import { responseAt, type TrackedRequest } from "../../state/page-requests.ts";
import {
  REQUEST_BYTES_MAX,
  formatRequest,
  wasSentBy,
  isKeyMissing,
  admitRequest,
  returnedBytesOf,
  formatResponseDetails,
  validateRequest,
} from "./client-model.ts";
import { clusterOf } from "@raftarium/observer/testing";

const tracked: TrackedRequest = {
  requestId: "r1",
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  response: null,
  sentAtUs: 5,
  branchId: 1,
};
const response: ClientResponse = {
  outcome: "ok",
  message: "",
  tookMs: 412,
  revision: 12,
  value: null,
  count: 0,
  nodeId: 2,
  once: null,
};
const started: ObservationBody = {
  kind: "request-started",
  requestId: "r1",
  description: "fruit=pear",
  write: true,
};
const finished: ObservationBody = {
  kind: "request-finished",
  requestId: "r1",
  outcome: "ok",
  detail: "",
  durationUs: 1,
};
const pendingView = clusterOf([{}], [[1, started]]);
const finishedView = clusterOf(
  [{}],
  [
    [1, started],
    [1, finished],
  ],
);

test("a request is hidden before the moment it was sent and in other simulation branches", () => {
  const empty = { view: clusterOf([{}]), seekUs: null, branchId: 1 };
  expect(wasSentBy(tracked, empty)).toBe(true);
  expect(wasSentBy(tracked, { ...empty, seekUs: 5 })).toBe(true);
  expect(wasSentBy(tracked, { ...empty, seekUs: 4 })).toBe(false);
  expect(wasSentBy(tracked, { ...empty, branchId: 2 })).toBe(false);
});

test("a response counts in another branch only if the request ended in the same way there", () => {
  const other = { seekUs: null, branchId: 2 };
  expect(wasSentBy({ ...tracked, response }, { ...other, view: finishedView })).toBe(true);
  expect(wasSentBy({ ...tracked, response }, { ...other, view: pendingView })).toBe(false);
});

test("a past view omits a response that arrived before the nodes' reports of it", () => {
  const answered = { ...tracked, response, respondedAtUs: pendingView.timeUs };
  expect(responseAt(answered, pendingView)).toBeNull();
  expect(responseAt(answered, finishedView)).toBe(response);
});

describe("request validation", () => {
  test("a request without a key is invalid, but an empty value is allowed", () => {
    expect(validateRequest("get", "", "")).toBe("To get, name a key.");
    expect(validateRequest("put", "", "pear")).toBe("To put, name a key.");
    expect(validateRequest("put", "fruit", "")).toBe(null);
  });

  test("a request above the size limit is invalid, measured in UTF-8 bytes", () => {
    const valueBytesMax = REQUEST_BYTES_MAX - 6 - 1;
    expect(validateRequest("put", "k", "v".repeat(valueBytesMax))).toBe(null);
    expect(validateRequest("put", "k", "v".repeat(valueBytesMax + 1))).toContain("by 1 byte.");
    expect(validateRequest("put", "k", "ü".repeat(valueBytesMax / 2 + 1))).toContain("1.5 MiB");
    expect(validateRequest("get", "k", "v".repeat(valueBytesMax + 1))).toBe(null);
  });
});

describe("request admission", () => {
  const get = (key: string): TrackedRequest => ({ ...tracked, operation: "get", key });
  const put = (key: string): TrackedRequest => ({ ...tracked, key });

  test("a request is admitted below the limit of pending requests, and completed requests do not count", () => {
    expect(admitRequest([put("a"), get("b")])).toEqual({ kind: "free" });
    const answered = [put("a"), put("b"), put("c")].map((request) => ({ ...request, response }));
    expect(admitRequest(answered)).toEqual({ kind: "free" });
  });

  test("at the limit of pending requests, a new request cancels the oldest read, or is rejected if only writes are pending", () => {
    const [newer, older] = [get("a"), get("b")];
    expect(admitRequest([newer, put("c"), older])).toEqual({
      kind: "giveUp",
      tracked: older,
    });
    expect(admitRequest([put("a"), put("b"), put("c")])).toMatchObject({
      kind: "refused",
    });
  });
});

test("requests, values and missing keys are formatted for the client panel", () => {
  expect(formatRequest(tracked)).toBe("fruit = pear");
  expect(formatRequest({ ...tracked, operation: "get" })).toBe("get fruit");
  const get: TrackedRequest = { ...tracked, operation: "get" };
  expect(returnedBytesOf(get, { ...response, value: "pear" })).toEqual(
    new TextEncoder().encode("pear"),
  );
  expect(isKeyMissing(get, { ...response, value: "pear" })).toBe(false);
  expect(returnedBytesOf(get, response)).toBe(null);
  expect(isKeyMissing(get, response)).toBe(true);
  const del: TrackedRequest = { ...tracked, operation: "delete" };
  expect(isKeyMissing(del, response)).toBe(true);
  expect(isKeyMissing(del, { ...response, count: 1 })).toBe(false);
});

test("a long value is shortened to its label", () => {
  const text = formatRequest({ ...tracked, value: "v".repeat(5000) });
  expect(text.length).toBeLessThan(250);
  expect(text).toMatch(/v…#[\da-f]{8}…v+$/);
});

test("response details list the session, attempts and duration", () => {
  expect(formatResponseDetails(response, EMPTY_VIEW, "")).toBe("took 412 ms");
  expect(
    formatResponseDetails({ ...response, once: { session: 7, attempts: 2 } }, EMPTY_VIEW, ""),
  ).toBe("session 7, sent 2 times, took 412 ms");
});
