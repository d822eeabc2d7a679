/** Tests how a write is followed to its end, in the cases that random runs rarely reach. */
import type {
  BatchCommandView,
  BodyOf,
  ObservationBody,
  RequestOutcome,
} from "@raftarium/observer";
import {
  appended,
  clusterOf,
  committed,
  durable,
  entry,
  killed,
  type ObservationSpec,
} from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { reportedAccountOf, requestLineOf } from "./request-line.ts";

const requestId = "page-1";
const started = { kind: "request-started", requestId, description: "k=v", write: true } as const;
const finished = (outcome: RequestOutcome): BodyOf<"request-finished"> => {
  return { kind: "request-finished", requestId, outcome, detail: "", durationUs: 1 };
};
const attempt = (nodeId: number, index: number, term: number): ObservationSpec[] => [
  [nodeId, started],
  [nodeId, appended(entry(index, term))],
  [nodeId, { kind: "request-proposed", requestId, index, term }],
  [nodeId, durable(index)],
];
const commit = (index: number, term: number): ObservationSpec[] => [
  [3, appended(entry(index, term))],
  [3, committed(index)],
];
const ABANDONED: readonly ObservationSpec[] = [...attempt(1, 1, 1), [1, killed]];
const ACCOUNT = { requestId, text: "k = v", write: true, sentAtUs: 0, nodeId: 1 };

/** Returns the line of a write whose client has given up. */
function lineAfter(...specs: readonly ObservationSpec[]) {
  return requestLineOf(clusterOf(3, specs), {
    ...ACCOUNT,
    outcome: "unknown",
    message: "timed out",
  });
}

test("a truncated entry stays unknown, and is committed from another node's copy (Figure 8)", () => {
  const truncated: ObservationSpec[] = [
    ...attempt(1, 1, 1),
    [1, finished("unknown")],
    [1, { kind: "log-truncated", fromIndex: 1 }],
    [1, appended(entry(1, 2))],
  ];
  expect(lineAfter(...truncated).outcome).toBe("unknown");
  expect(lineAfter(...truncated, ...commit(1, 1))).toMatchObject({
    outcome: "committed",
    subject: "k = v",
    note: "The client was not told the outcome.",
  });
});

test("a retried write is overwritten only when other entries are committed at both indexes", () => {
  const retried: ObservationSpec[] = [
    ...ABANDONED,
    ...attempt(2, 2, 2),
    [2, killed],
    ...commit(1, 3),
  ];
  expect(lineAfter(...retried).outcome).toBe("unknown");
  expect(lineAfter(...retried, ...commit(2, 3))).toMatchObject({
    outcome: "overwritten",
    steps: [
      "Node 1 appended it as entry 1 in term 1.",
      "A newer leader committed another entry at index 1.",
      "Node 2 appended it again as entry 2 in term 2.",
      "A newer leader committed another entry at index 2.",
    ],
  });
});

test("a write is not overwritten while a node may still propose it again", () => {
  expect(lineAfter(...ABANDONED, ...commit(1, 2)).outcome).toBe("overwritten");
  const held = [...attempt(1, 1, 1), ...commit(1, 2)];
  expect(lineAfter(...held).outcome).toBe("unknown");
  const forwarded = { kind: "request-forwarded", requestId, leaderId: 3 } as const;
  expect(lineAfter(...held, [1, forwarded], [1, killed]).outcome).toBe("unknown");
});

test("a canceled write speaks of another attempt only if there was one", () => {
  const account = { ...ACCOUNT, outcome: "unknown", message: "", isCanceled: true } as const;
  const noteAfter = (...specs: ObservationSpec[]) =>
    requestLineOf(clusterOf(3, specs), account).note;
  const held = [...attempt(1, 1, 1), ...commit(1, 2)];
  expect(noteAfter(...held)).toMatch(/^The write's entry can no longer commit, but node 1 has not/);
  const forwarded = { kind: "request-forwarded", requestId, leaderId: 3 } as const;
  expect(noteAfter(...held, [1, forwarded])).toMatch(/^Another attempt/);
  expect(noteAfter([2, started], [2, finished("unknown")], ...held)).toMatch(/^Another attempt/);
});

test("a recorded write, which may have been canceled, does not announce a retry", () => {
  const held = [...attempt(1, 1, 1), ...commit(1, 2)];
  expect(lineAfter(...held).note).toContain("may retry it");
  const view = clusterOf(3, held);
  const recorded = reportedAccountOf(view.requests.get(requestId)!);
  expect(requestLineOf(view, recorded).note).not.toContain("retry");
});

test("the client's error is quoted only until the logs decide the outcome", () => {
  expect(lineAfter(...ABANDONED).note).toContain("unknown to the client: timed out.");
  expect(lineAfter(...ABANDONED, ...commit(1, 1)).note).toBe("The client got no response.");
  expect(lineAfter(...ABANDONED, ...commit(1, 2)).note).toMatch(
    /did not take effect\. The client got no response\.$/,
  );
});

test("a write that was seen in no log stays unknown", () => {
  const { outcome, note } = lineAfter([1, started], [1, killed], ...commit(1, 2));
  expect([outcome, note]).toEqual(["unknown", expect.stringContaining("seen in no log")]);
});

test("the page's write is followed through load that fills the view and omits its index", () => {
  const load = Array.from({ length: 300 }, (_, at): ObservationSpec => [
    3,
    { ...started, requestId: `load-${at}` },
  ]);
  const omitted: ObservationBody = {
    kind: "entries-omitted",
    runs: [{ firstIndex: 2, count: 8, term: 2 }],
  };
  const line = lineAfter(
    ...attempt(1, 5, 1),
    [1, killed],
    ...load,
    ...commit(1, 2),
    [3, omitted],
    ...commit(10, 2),
  );
  expect(line.outcome).toBe("overwritten");
});

test("a request from the keyframe of an older recording keeps its outcome", () => {
  const view = clusterOf(3, ABANDONED);
  const { proposals: _, ...request } = view.requests.get(requestId)!;
  const requests = new Map([[requestId, { ...request, settled: "overruled" as const }]]);
  expect(requestLineOf({ ...view, requests }, { ...ACCOUNT, message: "" }).outcome).toBe(
    "overwritten",
  );
});

test("a request that the leader answers without an entry is not called committed", () => {
  const view = clusterOf(1, [
    [1, { ...started, description: "list the alarms" }],
    [1, finished("ok")],
  ]);
  const { title } = requestLineOf(view, reportedAccountOf(view.requests.get(requestId)!));
  expect(title[0]?.text).toBe("Answered");
});

test.each([
  [null, "waiting"],
  ["unknown", "unknown"],
  [undefined, "waiting"],
] as const)("a rejected command is never called committed (client: %s)", (outcome, before) => {
  const nodes = [{}, {}, { stateMachine: { name: "bank", usesJson: true } }];
  const lineOf = (...more: readonly ObservationSpec[]) =>
    requestLineOf(clusterOf(nodes, [...attempt(1, 1, 1), ...commit(1, 1), ...more]), {
      ...ACCOUNT,
      ...(outcome !== undefined && { outcome }),
      message: "",
    });
  expect(lineOf().outcome).toBe(before);
  const result = { detail: "Error: no", returned: '{"$error":{"name":"Error","message":"no"}}' };
  expect(lineOf([1, { ...finished("ok"), ...result }])).toMatchObject({
    outcome: "failed",
    subject: "k = v",
    note: expect.stringContaining("The state machine rejected it: Error: no.") as string,
  });
});

test("a stale serializable read names the value that was committed at the time", () => {
  const applied = (appliedIndex: number, value: string): ObservationBody => {
    return { kind: "applied", appliedIndex, rows: [{ key: "k", value }] };
  };
  const caveatOf = (newest: string) => {
    const view = clusterOf(2, [
      [1, applied(8, newest)],
      [2, applied(7, "pear")],
      [2, { ...started, write: false, serializable: true, key: "k" }],
      [2, finished("ok")],
      [1, applied(9, "fig")],
    ]);
    return requestLineOf(view, { ...ACCOUNT, write: false, message: "" }).caveat;
  };
  expect(caveatOf("pear")).toBe("");
  expect(caveatOf("plum")).toContain("plum was committed");
  expect(caveatOf("")).toContain(': "" was committed');
});

test("a request that waits in the browser does not blame the cluster", () => {
  const view = clusterOf(3, [
    [2, killed],
    [3, killed],
  ]);
  const { note } = requestLineOf(view, { ...ACCOUNT, outcome: null, message: "", isQueued: true });
  expect(note).toMatch(/^It has not been sent yet/);
});

test("a put on full disks names the cause without etcd's words", () => {
  const message = "etcdserver: mvcc: database space exceeded";
  const { note } = requestLineOf(clusterOf(3, []), { ...ACCOUNT, outcome: "failed", message });
  expect(note).toMatch(/^The disks are full/);
  const advised = `${message}: the disks are full; free or add some space`;
  expect(
    requestLineOf(clusterOf(3, []), { ...ACCOUNT, outcome: "failed", message: advised }).note,
  ).toBe("The disks are full. Nothing was changed.");
});

/** Returns the observations of a definition's command whose leader crashes before it responds. */
function abandonedWith(outcome: Partial<BatchCommandView>): ObservationSpec[] {
  const command = { description: "k", changes: [], ...outcome };
  const proposed = { kind: "request-proposed", requestId, index: 1, term: 1, command } as const;
  return ABANDONED.with(2, [1, proposed]);
}
const skipping = (index: number): ObservationSpec => [
  3,
  { kind: "applied", appliedIndex: index, rows: [], skipped: { indexes: [index] } },
];

test("a command whose leader crashes gets the outcome of its entry, once that is committed", () => {
  const rejected = abandonedWith({ error: "Error: no" });
  expect(lineAfter(...rejected).outcome).toBe("unknown");
  expect(lineAfter(...rejected, ...commit(1, 2)).outcome).toBe("overwritten");
  expect(lineAfter(...rejected, ...commit(1, 1))).toMatchObject({
    outcome: "failed",
    note: "The state machine rejected it: Error: no. Nothing was changed. The client got no response.",
  });
  expect(lineAfter(...abandonedWith({ returned: "2" }), ...commit(1, 1))).toMatchObject({
    outcome: "committed",
    subject: "k = v → 2",
  });
});

test("a command fails if its batch is ignored, and stays unknown if its session has skipped it", () => {
  const ignored = lineAfter(...abandonedWith({ returned: "2" }), ...commit(1, 1), skipping(1));
  expect([ignored.outcome, ignored.subject]).toEqual(["failed", "k = v"]);
  expect(ignored.steps.at(-1)).toMatch(/^Entry 1 was committed, but the nodes ignored it/);
  expect(lineAfter(...abandonedWith({}), ...commit(1, 1)).outcome).toBe("unknown");
});

test("the steps of a retried write say that its duplicate was skipped", () => {
  const retried = [...ABANDONED, ...attempt(2, 2, 2), ...commit(1, 1), ...commit(2, 2)];
  expect(lineAfter(...retried, skipping(2))).toMatchObject({ outcome: "committed", index: 1 });
  expect(lineAfter(...retried, skipping(2)).steps.at(-1)).toBe(
    "Entry 2 was committed too, but it was skipped as a duplicate.",
  );
});

test("a line says so if a node of 0.18.0 has not reported a committed command's outcome", () => {
  const node = { stateMachine: { name: "", usesJson: true } };
  const view = clusterOf([node, node, node], [...ABANDONED, ...commit(1, 1)]);
  expect(requestLineOf(view, { ...ACCOUNT, outcome: "unknown", message: "" }).caveat).toBe(
    "No node has reported whether the state machine accepted the command.",
  );
});

test("a committed transaction whose branch no node has reported says so", () => {
  const intent = { writes: [], conditional: true };
  const specs = [...attempt(1, 1, 1).with(0, [1, { ...started, intent }]), ...commit(1, 1)];
  const note = "Its entry is committed, but no node has reported whether its condition held.";
  expect(lineAfter(...specs)).toMatchObject({
    outcome: "unknown",
    note: expect.stringContaining(note),
  });
  const view = clusterOf(3, specs);
  const waiting = requestLineOf(view, reportedAccountOf(view.requests.get(requestId)!));
  expect(waiting).toMatchObject({ outcome: "waiting", note });
});

/** Returns the line that the nodes' reports alone produce. */
function reportedLineAfter(...specs: readonly ObservationSpec[]) {
  const view = clusterOf(3, specs);
  return requestLineOf(view, reportedAccountOf(view.requests.get(requestId)!));
}

test("a false condition fails the web UI's transaction, and commits a program's else branch", () => {
  const response: ObservationSpec = [1, { ...finished("ok"), txnSucceeded: false }];
  const view = clusterOf(3, [...attempt(1, 1, 1), ...commit(1, 1), response]);
  const own = view.requests.get(requestId)!;
  expect(requestLineOf(view, reportedAccountOf(own))).toMatchObject({
    outcome: "failed",
    note: "The transaction's condition was false. Nothing was changed.",
  });
  const other = { ...own, requestId: "1" };
  const requests = new Map([[other.requestId, other]]);
  expect(requestLineOf({ ...view, requests }, reportedAccountOf(other))).toMatchObject({
    outcome: "committed",
    note: "The transaction's condition was false, so only its else branch ran, if it has one.",
  });
});

test("a get that fails for lack of a leader names the node that found none", () => {
  const account = { ...ACCOUNT, write: false, nodeId: null, message: "etcdserver: no leader" };
  const view = clusterOf(3, [[2, { ...started, write: false }]]);
  expect(requestLineOf(view, { ...account, outcome: "failed" }).note).toBe(
    "Node 2 found no leader.",
  );
});

test.each([undefined, "failed"] as const)(
  "a malformed command is not said to have run (client: %s)",
  (outcome) => {
    const command = { description: "a malformed command of 10 bytes", error: "TypeError: no" };
    const view = clusterOf(3, [...abandonedWith(command), ...commit(1, 1)]);
    const message = "the state machine rejected it: TypeError: no";
    const line = requestLineOf(view, { ...ACCOUNT, ...(outcome && { outcome }), message });
    expect(line.outcome).toBe("failed");
    expect(line.note).toMatch(/^It could not be decoded: TypeError: no\. Nothing was changed\./);
    expect(line.steps[0]).toBe("Node 1 appended it as entry 1 in term 1.");
  },
);

test("a stale leader's write at a committed index stays unknown, and its entry is still described", () => {
  expect(lineAfter(...commit(1, 2), ...attempt(1, 1, 1))).toMatchObject({
    outcome: "unknown",
    note: expect.stringMatching(
      /^It is stored only on node 1\. Another entry is committed at index 1/,
    ),
  });
});

test("a recorded write that its client has canceled is unknown until its entry is committed", () => {
  const canceled: ObservationSpec[] = [
    ...attempt(1, 1, 1),
    [1, { kind: "request-canceled", requestId }],
  ];
  expect(reportedLineAfter(...canceled)).toMatchObject({
    outcome: "unknown",
    note: expect.stringContaining("the client stopped waiting"),
  });
  expect(reportedLineAfter(...canceled, ...commit(1, 1)).outcome).toBe("committed");
});
