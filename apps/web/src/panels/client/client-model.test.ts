/** Tests for the client panel's validation, concurrency limit and result text. */
import { describe, expect, test } from "vitest";
import type { ObservationBody } from "@raftarium/observer";
import type { Answer } from "../../commands/types.ts";
import {
  REQUEST_BYTES_MAX,
  askedWords,
  fateWords,
  isAnsweredLater,
  isAskedBy,
  remark,
  roomFor,
  valueWords,
  particulars,
  problemOf,
  staleWords,
  waitMs,
  type Asked,
} from "./client-model.ts";
import { clusterOf, entries, type Said } from "@raftarium/observer/testing";

const asked: Asked = {
  requestId: "r1",
  operation: "put",
  key: "fruit",
  value: "pear",
  nodeId: null,
  serializable: false,
  startedMs: 0,
  answer: null,
  askedAtUs: 5,
  futureId: 1,
};
const answer: Answer = {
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
  const empty = { view: clusterOf([{}]), soughtUs: null, futureId: 1 };
  expect(isAskedBy(asked, empty)).toBe(true);
  expect(isAskedBy(asked, { ...empty, soughtUs: 5 })).toBe(true);
  expect(isAskedBy(asked, { ...empty, soughtUs: 4 })).toBe(false);
  expect(isAskedBy(asked, { ...empty, futureId: 2 })).toBe(false);
  // The other branch diverged after the request was sent, so it contains the request.
  const view = clusterOf([{}], [[1, started]]);
  const past = { view, soughtUs: 6, futureId: 2 };
  expect(isAskedBy(asked, past)).toBe(true);
  expect(isAnsweredLater({ ...asked, answer }, past)).toBe(true);
  expect(isAnsweredLater({ ...asked, answer }, { ...past, soughtUs: null })).toBe(false);
});

test("a stale serializable read is reported with the value that was committed at the time", () => {
  const stored = (appliedIndex: number, value: string): ObservationBody => {
    return { kind: "applied", appliedIndex, rows: [{ key: "fruit", value }] };
  };
  const read = { description: "get fruit", write: false, serializable: true, key: "fruit" };
  const finished = { outcome: "ok", detail: "", durationUs: 1 } as const;
  const viewAfter = (...applied: readonly Said[]) => {
    const view = clusterOf(2, [
      ...applied,
      [2, { kind: "request-started", requestId: "r1", ...read }],
      [2, { kind: "request-finished", requestId: "r1", ...finished }],
      [1, stored(9, "fig")],
    ]);
    return staleWords(view.requests.get("r1"));
  };
  expect(viewAfter([1, stored(7, "pear")], [2, stored(7, "pear")])).toBe("");
  expect(viewAfter([1, stored(8, "plum")], [2, stored(7, "pear")])).toContain("plum is committed");
});

describe("request validation", () => {
  test("a request without a key is invalid, but an empty value is allowed", () => {
    expect(problemOf("get", "", "")).toBe("To get, name a key.");
    expect(problemOf("put", "", "pear")).toBe("To put, name a key.");
    expect(problemOf("put", "fruit", "")).toBe(null);
  });

  test("a request above the size limit is invalid, measured in UTF-8 bytes", () => {
    const room = REQUEST_BYTES_MAX - 2 - 1;
    expect(problemOf("put", "k", "v".repeat(room))).toBe(null);
    expect(problemOf("put", "k", "v".repeat(room + 1))).toContain("1.5 MiB");
    expect(problemOf("put", "k", "ü".repeat(room / 2 + 1))).toContain("1.5 MiB");
    expect(problemOf("get", "k", "v".repeat(room + 1))).toBe(null);
  });
});

describe("request admission", () => {
  const get = (key: string): Asked => ({ ...asked, operation: "get", key });
  const put = (key: string): Asked => ({ ...asked, key });

  test("a request is admitted below the limit, and completed requests do not count", () => {
    expect(roomFor(put("d"), [put("a"), get("b")])).toEqual({ kind: "free" });
    const answered = [put("a"), put("b"), put("c")].map((request) => ({ ...request, answer }));
    expect(roomFor(put("d"), answered)).toEqual({ kind: "free" });
  });

  test("an identical pending read is reused, but an identical write is sent again", () => {
    const open = get("a");
    expect(roomFor(get("a"), [put("b"), open])).toEqual({ kind: "again", asked: open });
    expect(roomFor({ ...get("a"), nodeId: 2 }, [open])).toEqual({ kind: "free" });
    expect(roomFor({ ...get("a"), serializable: true }, [open])).toEqual({ kind: "free" });
    expect(roomFor(put("a"), [put("a")])).toEqual({ kind: "free" });
  });

  test("at the limit, the oldest read is cancelled, and a request is rejected if only writes are pending", () => {
    const [newer, older] = [get("a"), get("b")];
    expect(roomFor(put("d"), [newer, put("c"), older])).toEqual({ kind: "giveUp", asked: older });
    expect(roomFor(get("d"), [put("a"), put("b"), put("c")])).toMatchObject({ kind: "refused" });
  });
});

test("the request timeout grows as the cluster slows down, within fixed bounds", () => {
  expect(waitMs(1)).toBe(8000);
  expect(waitMs(0.05)).toBe(100_000);
  expect(waitMs(0.001)).toBe(120_000);
});

test("requests, values and missing keys are formatted for the client panel", () => {
  expect(askedWords(asked)).toBe("put fruit = pear");
  expect(askedWords({ ...asked, operation: "get" })).toBe("get fruit");
  const get: Asked = { ...asked, operation: "get" };
  expect(askedWords({ ...get, serializable: true })).toBe("get fruit, serializable");
  expect(valueWords(get, { ...answer, value: "pear" })).toBe("pear");
  expect(remark(get, { ...answer, value: "pear" })).toBe("");
  expect(valueWords(get, answer)).toBe(null);
  expect(remark(get, answer)).toBe("no such key");
  const del: Asked = { ...asked, operation: "delete" };
  expect(remark(del, answer)).toBe("no such key");
  expect(remark(del, { ...answer, count: 1 })).toBe("deleted");
});

test("a long value is truncated and shown with its full length", () => {
  const words = askedWords({ ...asked, value: "v".repeat(5000) });
  expect(words.length).toBeLessThan(250);
  expect(words).toMatch(/v… \(5000 characters\)$/);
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
  expect(particulars(asked, answer, request, view)).toBe(
    "revision 12, 2 of 3 on disk, node 2 via node 3, 0.41 s",
  );
  expect(particulars(asked, { ...answer, nodeId: null }, undefined, view)).toBe(
    "revision 12, 0.41 s",
  );
  const sent = (attempts: number) => ({ ...answer, nodeId: null, once: { session: 7, attempts } });
  expect(particulars(asked, sent(1), undefined, view)).toBe("revision 12, session 7, 0.41 s");
  expect(particulars(asked, sent(3), undefined, view)).toBe(
    "revision 12, session 7, sent 3 times, 0.41 s",
  );
});

describe("write with an unknown outcome", () => {
  const fate = (commitIndex: number, term: number) => {
    const view = clusterOf(
      [{ role: "leader", entries: entries(1, 5, term), commitIndex }],
      [
        [1, started],
        [1, proposed(5, 1)],
      ],
    );
    return fateWords(view.requests.get("r1"), view);
  };

  test("a write with an unknown outcome is reported as uncommitted while it is only in a log", () => {
    expect(fate(4, 1)).toBe("It is in a log at index 5, not committed yet.");
  });

  test("a write with an unknown outcome is reported as effective once it is committed", () => {
    expect(fate(5, 1)).toBe("Seen since: it did take effect, index 5 is committed.");
  });

  test("a write with an unknown outcome is reported as lost if another entry commits at its index", () => {
    expect(fate(5, 2)).toBe(
      "Seen since: it did not take effect, another entry was committed at index 5.",
    );
  });

  test("nothing is reported about a write with an unknown outcome that is in no log", () => {
    const view = clusterOf([{}], [[1, started]]);
    expect(fateWords(view.requests.get("r1"), view)).toBe("");
    expect(fateWords(undefined, view)).toBe("");
  });
});
