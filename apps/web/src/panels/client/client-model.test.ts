/** Tests for the client panel's validation, concurrency limit and result text. */
import { describe, expect, test } from "vitest";
import type { ObservationBody } from "@raftarium/observer";
import type { ClientResponse } from "../../commands/types.ts";
import {
  REQUEST_BYTES_MAX,
  formatRequest,
  formatLateOutcome,
  wasPendingAt,
  wasSentBy,
  formatEmptyResponse,
  admitRequest,
  returnedBytesOf,
  formatResponseDetails,
  validateRequest,
  formatStaleRead,
  requestTimeoutMs,
  type TrackedRequest,
} from "./client-model.ts";
import { clusterOf, entries, type ObservationSpec } from "@raftarium/observer/testing";

const tracked: TrackedRequest = {
  requestId: "r1",
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  startedMs: 0,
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
const proposed = (index: number, term: number): ObservationBody => ({
  kind: "request-proposed",
  requestId: "r1",
  index,
  term,
});

test("a request is hidden before the moment it was sent and in other simulation branches", () => {
  const empty = { view: clusterOf([{}]), seekUs: null, branchId: 1 };
  expect(wasSentBy(tracked, empty)).toBe(true);
  expect(wasSentBy(tracked, { ...empty, seekUs: 5 })).toBe(true);
  expect(wasSentBy(tracked, { ...empty, seekUs: 4 })).toBe(false);
  expect(wasSentBy(tracked, { ...empty, branchId: 2 })).toBe(false);
  // The other branch diverged after the request was sent, so the request belongs to both branches.
  const view = clusterOf([{}], [[1, started]]);
  const past = { view, seekUs: 6, branchId: 2 };
  expect(wasSentBy(tracked, past)).toBe(true);
  expect(wasPendingAt({ ...tracked, response }, past)).toBe(true);
  expect(wasPendingAt({ ...tracked, response }, { ...past, seekUs: null })).toBe(false);
});

test("a stale serializable read is reported with the value that was committed at the time", () => {
  const stored = (appliedIndex: number, value: string): ObservationBody => {
    return { kind: "applied", appliedIndex, rows: [{ key: "fruit", value }] };
  };
  const read = { description: "get fruit", write: false, serializable: true, key: "fruit" };
  const finished = { outcome: "ok", detail: "", durationUs: 1 } as const;
  const viewAfter = (...applied: readonly ObservationSpec[]) => {
    const view = clusterOf(2, [
      ...applied,
      [2, { kind: "request-started", requestId: "r1", ...read }],
      [2, { kind: "request-finished", requestId: "r1", ...finished }],
      [1, stored(9, "fig")],
    ]);
    return formatStaleRead(view.requests.get("r1"));
  };
  expect(viewAfter([1, stored(7, "pear")], [2, stored(7, "pear")])).toBe("");
  expect(viewAfter([1, stored(8, "plum")], [2, stored(7, "pear")])).toContain("plum is committed");
});

describe("request validation", () => {
  test("a request without a key is invalid, but an empty value is allowed", () => {
    expect(validateRequest("get", "", "")).toBe("To get, name a key.");
    expect(validateRequest("put", "", "pear")).toBe("To put, name a key.");
    expect(validateRequest("put", "fruit", "")).toBe(null);
  });

  test("a request above the size limit is invalid, measured in UTF-8 bytes", () => {
    const valueBytesMax = REQUEST_BYTES_MAX - 2 - 1;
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
    expect(admitRequest(put("d"), [put("a"), get("b")])).toEqual({ kind: "free" });
    const answered = [put("a"), put("b"), put("c")].map((request) => ({ ...request, response }));
    expect(admitRequest(put("d"), answered)).toEqual({ kind: "free" });
  });

  test("an identical pending read is reused, but an identical write is sent again", () => {
    const open = get("a");
    expect(admitRequest(get("a"), [put("b"), open])).toEqual({ kind: "again", tracked: open });
    expect(admitRequest({ ...get("a"), nodeId: 2 }, [open])).toEqual({ kind: "free" });
    expect(admitRequest({ ...get("a"), serializable: true }, [open])).toEqual({ kind: "free" });
    expect(admitRequest(put("a"), [put("a")])).toEqual({ kind: "free" });
  });

  test("at the limit of pending requests, a new request cancels the oldest read, or is rejected if only writes are pending", () => {
    const [newer, older] = [get("a"), get("b")];
    expect(admitRequest(put("d"), [newer, put("c"), older])).toEqual({
      kind: "giveUp",
      tracked: older,
    });
    expect(admitRequest(get("d"), [put("a"), put("b"), put("c")])).toMatchObject({
      kind: "refused",
    });
  });
});

test("the request timeout grows as the cluster slows down, within fixed bounds", () => {
  expect(requestTimeoutMs(1)).toBe(8000);
  expect(requestTimeoutMs(0.05)).toBe(100_000);
  expect(requestTimeoutMs(0.001)).toBe(120_000);
});

test("requests, values and missing keys are formatted for the client panel", () => {
  expect(formatRequest(tracked)).toBe("put fruit = pear");
  expect(formatRequest({ ...tracked, operation: "get" })).toBe("get fruit");
  const get: TrackedRequest = { ...tracked, operation: "get" };
  expect(formatRequest({ ...get, serializable: true })).toBe("get fruit, serializable");
  expect(returnedBytesOf(get, { ...response, value: "pear" })).toEqual(
    new TextEncoder().encode("pear"),
  );
  expect(formatEmptyResponse(get, { ...response, value: "pear" })).toBe("");
  expect(returnedBytesOf(get, response)).toBe(null);
  expect(formatEmptyResponse(get, response)).toBe("no such key");
  const del: TrackedRequest = { ...tracked, operation: "delete" };
  expect(formatEmptyResponse(del, response)).toBe("no such key");
  expect(formatEmptyResponse(del, { ...response, count: 1 })).toBe("deleted");
});

test("a long value is shortened to its label", () => {
  const text = formatRequest({ ...tracked, value: "v".repeat(5000) });
  expect(text.length).toBeLessThan(250);
  expect(text).toMatch(/v…#[\da-f]{8}…v+$/);
});

test("response details list the revision, durable copies, request path, session and duration", () => {
  const view = clusterOf(
    [
      { entries: entries(1, 3), commitIndex: 3 },
      { entries: entries(1, 3), durableIndex: 2 },
      { entries: entries(1, 3) },
    ],
    [
      [2, started],
      [2, { kind: "request-forwarded", requestId: "r1", leaderId: 3 }],
      [3, proposed(3, 1)],
    ],
  );
  const request = view.requests.get("r1");
  expect(formatResponseDetails(tracked, response, request, view)).toBe(
    "revision 12, 2 of 3 on disk, node 2 → leader 3, 0.41 s",
  );
  expect(formatResponseDetails(tracked, { ...response, nodeId: null }, undefined, view)).toBe(
    "revision 12, 0.41 s",
  );
  const sent = (attempts: number) => ({
    ...response,
    nodeId: null,
    once: { session: 7, attempts },
  });
  expect(formatResponseDetails(tracked, sent(1), undefined, view)).toBe(
    "revision 12, session 7, 0.41 s",
  );
  expect(formatResponseDetails(tracked, sent(3), undefined, view)).toBe(
    "revision 12, session 7, sent 3 times, 0.41 s",
  );
});

describe("write with an unknown outcome", () => {
  const lateOutcome = (commitIndex: number, term: number) => {
    const view = clusterOf(
      [{ role: "leader", entries: entries(1, 5, term), commitIndex }],
      [
        [1, started],
        [1, proposed(5, 1)],
      ],
    );
    return formatLateOutcome(view.requests.get("r1"), view);
  };

  test("the client panel describes a write of unknown outcome as not committed yet while its entry is in a log but uncommitted", () => {
    expect(lateOutcome(4, 1)).toBe("It is in a log at index 5, not committed yet.");
  });

  test("the client panel says that a write of unknown outcome took effect once its entry is committed", () => {
    expect(lateOutcome(5, 1)).toBe("Seen since: it did take effect, index 5 is committed.");
  });

  test("the client panel says that a write of unknown outcome did not take effect if another entry commits at its index", () => {
    expect(lateOutcome(5, 2)).toBe(
      "Seen since: it did not take effect, another entry was committed at index 5.",
    );
  });

  test("nothing is reported about a write with an unknown outcome that is in no log", () => {
    const view = clusterOf([{}], [[1, started]]);
    expect(formatLateOutcome(view.requests.get("r1"), view)).toBe("");
    expect(formatLateOutcome(undefined, view)).toBe("");
  });
});
