/** Tests for the log table's model, cell text and tooltips. */
import { describe, expect, test } from "vitest";
import type { BatchView, EntryView } from "@raftarium/observer";
import { clusterOf, entries, entry, intentTo, killed } from "@raftarium/observer/testing";
import { cellLabel, cellText, describeEntry, logTableOf } from "./log-model.ts";
import { charactersPerCell, logColumnsFor } from "./log-sizes.ts";

const progress = (peerId: number, matchIndex: number) => ({
  peerId,
  state: "replicate" as const,
  matchIndex,
  nextIndex: matchIndex + 1,
  inflightCount: 0,
});

describe("log table", () => {
  test("log rows share one index range and show the leader's progress for each follower", () => {
    const view = clusterOf([
      { role: "leader", entries: entries(1, 9), commitIndex: 8, progress: [progress(2, 8)] },
      { entries: entries(1, 8), commitIndex: 7 },
    ]);
    const table = logTableOf(view);
    expect(table).toMatchObject({ firstIndex: 1, lastIndex: 9, commitIndex: 8 });
    expect(table.rows.map(({ matchIndex, nextIndex }) => [matchIndex, nextIndex])).toEqual([
      [0, 0],
      [8, 9],
    ]);
    expect(table.rows.map((row) => row.status)).toEqual(["leader", "follower"]);
  });

  test("a log row says which committed entries are missing, in conflict or not applied", () => {
    const committed = [...entries(1, 2), ...entries(3, 4).map((each) => ({ ...each, term: 9 }))];
    const view = clusterOf([
      { role: "leader", entries: committed, commitIndex: 3 },
      { entries: committed.slice(0, 3), commitIndex: 2, leaderId: 1 },
      { entries: entries(1, 1), commitIndex: 1 },
      { entries: entries(1, 5), commitIndex: 2 },
      { entries: committed.slice(0, 3), commitIndex: 2, appliedIndex: 2, leaderId: null },
    ]);
    const remarks = logTableOf(view).rows.map(({ remark }) => remark);
    expect(remarks).toEqual([
      "not committed",
      "",
      "2 entries behind",
      "entry 3 conflicts",
      "entry 3 not applied yet",
    ]);
  });

  test("a log row shows the replication state only while probing or sending a snapshot", () => {
    const view = clusterOf([
      {
        role: "leader",
        progress: [
          progress(2, 8),
          { ...progress(3, 0), state: "probe" },
          { ...progress(4, 0), state: "snapshot" },
        ],
      },
      {},
      {},
      {},
    ]);
    const sending = logTableOf(view).rows.map((row) => row.sending);
    expect(sending).toEqual([null, null, "probe", "snapshot"]);
  });

  test("the log table has no commit line without a leader", () => {
    expect(logTableOf(clusterOf([{ entries: entries(1, 3), commitIndex: 2 }])).commitIndex).toBe(
      null,
    );
  });

  test("the log table reserves columns for the snapshot of a compacted log", () => {
    const view = clusterOf([
      { entries: entries(10, 14), firstIndex: 10, snapshotIndex: 9 },
      { entries: entries(12, 14), firstIndex: 12, snapshotIndex: 11 },
    ]);
    const table = logTableOf(view);
    expect(table.firstIndex).toBe(7);
    expect(table.rows.map((row) => row.snapshotTo)).toEqual([9, 11]);
  });

  test("an installed snapshot replaces the follower's log", () => {
    const transfer = { direction: "receiving", peerId: 1, snapshotIndex: 9, offset: 20 } as const;
    const view = clusterOf(
      [{ entries: entries(1, 14) }, { entries: entries(1, 2) }],
      [[2, { kind: "snapshot-transfer", ...transfer, done: true }]],
    );
    expect(logTableOf(view).rows[1]).toMatchObject({ snapshotTo: 9, node: { entries: [] } });
  });

  test("entries that are too old to appear in observations are not shown as part of a snapshot", () => {
    const view = clusterOf([{ entries: entries(101, 300), firstIndex: 1, lastIndex: 300 }]);
    const [row] = logTableOf(view).rows;
    expect(row?.snapshotTo).toBe(0);
  });

  test("the log table reaches back to the entries of a follower that lags far behind", () => {
    const view = clusterOf([
      { entries: entries(99_801, 100_000), firstIndex: 1 },
      { entries: entries(1, 20) },
    ]);
    const table = logTableOf(view);
    expect(table.firstIndex).toBe(1);
  });

  test("a killed node's log row is dimmed and labeled as crashed", () => {
    const [row] = logTableOf(clusterOf([{ entries: entries(1, 2) }], [[1, killed]])).rows;
    expect(row).toMatchObject({ faint: true, status: "crashed" });
  });

  test("the log table is empty if no node has entries", () => {
    expect(logTableOf(clusterOf([{}, {}]))).toMatchObject({ firstIndex: 1, lastIndex: 0 });
  });
});

test("a log entry's table cell shows its key and value, and truncates both if they are too long", () => {
  const text = (description: string) => cellText(entry(1, 1, description), 10);
  const put = (key: string, value: string) =>
    cellText({ ...entry(1, 1, `${key}=${value}`), intent: intentTo(key, value) }, 10);
  expect(put("fruit", "pear")).toBe("fruit=pear");
  expect(put("fruit", "pineapple")).toBe("fruit=pi…e");
  expect(put("a long key", "v")).toBe("a lo…key=v");
  expect(put("a long key", "a long value")).toBe("a …ey=a …e");
  expect(put("🍐🍐", "a long value")).toBe("🍐🍐=a …e");
  expect(put("schlüssel \u2068שלום\u2069", "1")).toBe("schl…\u2068לום\u2069=1");
  expect(put("color-1", "london-red")).not.toBe(put("color-2", "london-red"));
  expect(put("color-1", "london-red")).not.toBe(put("color-1", "london-blue"));
  const key = "late/545a284c554cbb37";
  const description = `txn if create(${key})=0: ${key}=, get late/*; else get late/545a28…`;
  const intent = { ...intentTo(key, ""), conditional: true };
  expect(cellText({ ...entry(1, 1, description), intent }, 13)).toBe("txn late…bb37");
  expect(text("del fruit")).toBe("del fruit");
  expect(text("del fruit bowl")).toBe("del f…bowl");
  expect(text("=")).toBe("=");
  expect(text("grant lease 3c94e273 for 10 s")).toBe("grant …73");
  expect(text("end lease 1")).toBe("revoke 1");
  expect(cellText(entry(1, 1, "end lease 3c94e273"), 18)).toBe("revoke lease …e273");
  expect(cellText(entry(1, 1, "end lease 1=a"), 18)).toBe("end lease 1=a");
  expect(cellText({ ...entry(1), kind: "no-op" }, 10)).toBe("no-op");
  const joint = { ...entry(1, 1, "joint: 3→5 voters"), kind: "configuration" } as const;
  expect([20, 10].map((length) => cellText(joint, length))).toEqual([
    "joint: 3→5 voters",
    "joint 3→5",
  ]);
});

test("an entry's tooltip lists the nodes that store it durably with the same term", () => {
  const view = clusterOf([
    { entries: entries(1, 2), commitIndex: 1 },
    { entries: entries(1, 2), durableIndex: 1 },
    { entries: [...entries(1, 1), ...entries(2, 2, 3)] },
  ]);
  expect(describeEntry(view, 1, 2)).toEqual([
    "Index 2, term 1",
    "k2=v",
    "not committed yet, on its disk",
    "On the disks of 1 of 3: 1.",
  ]);
  expect(describeEntry(view, 2, 1)[3]).toBe("On the disks of 3 of 3: 1, 2, 3.");
  expect(describeEntry(view, 2, 9)).toEqual([]);
});

test("an entry's tooltip counts only voters and lists learners separately", () => {
  const configuration = { voters: [1, 2, 3], votersOutgoing: [], learners: [4], addresses: {} };
  const rows = [1, 2, 3, 4].map(() => ({ configuration, entries: entries(1, 1) }));
  expect(describeEntry(clusterOf(rows), 1, 1)[3]).toBe(
    "On the disks of 3 of 3: 1, 2, 3. Non-voters that have it: 4.",
  );
});

test("the tooltip explains why an older term's entry on a majority is not committed (Figure 8)", () => {
  const old = entries(1, 2, 2);
  const view = clusterOf([
    { role: "leader", term: 4, entries: [...old, ...entries(3, 3, 4)], commitIndex: 1 },
    { term: 4, entries: old, commitIndex: 1 },
    { term: 4, entries: old, commitIndex: 1 },
  ]);
  expect(describeEntry(view, 2, 2).at(-1)).toBe(
    "Index 2, an entry of an older term, waits for one of the leader's own term (5.4.2).",
  );
});

describe("cells of a full table on a laptop", () => {
  function layOut(command: string, term = 1): { text: string; cellWidth: number } {
    const last = entry(31, term, command);
    const table = logTableOf(clusterOf([{ entries: [...entries(1, 30), last], commitIndex: 31 }]));
    const { cellWidth } = logColumnsFor(table, 783, false).scale;
    return { text: cellText(last, charactersPerCell(cellWidth) - `${term}`.length), cellWidth };
  }

  test.each([
    "user/1=alice",
    "db/primary=10.0.1.5",
    "db/primary=10.20.30.40",
    "数据库=北京市海淀区",
  ])("%s is shown whole in any term", (command) => {
    for (const term of [1, 12, 597]) expect(layOut(command, term).text).toBe(command);
  });

  test("a short command keeps the narrowest cells, and a long one has a limit", () => {
    expect(layOut("fruit=pear").cellWidth).toBe(88);
    expect(layOut("k".repeat(80)).text).toHaveLength(22);
  });
});

test.each([
  ["db/primary", "10.0.1.5", "db/…ary=10.0.1.5"],
  ["城市", "北京市海淀区中关村", "城市=北京…中关村"],
])("a cell of 16 columns shortens %s = %s to %s", (key, value, text) => {
  const put = { ...entry(1, 1, `${key}=${value}`), intent: intentTo(key, value) };
  expect(cellText(put, 16)).toBe(text);
});

test("only the first list of members has a remark", () => {
  const remarkAfter = (count: number): string | undefined => {
    const log = [
      ...entries(1, count),
      { ...entry(count + 1), kind: "no-op" as const },
      { ...entry(count + 2), kind: "configuration" as const },
    ];
    const leader = { role: "leader", leaderId: 1, entries: log, commitIndex: count + 2 } as const;
    return logTableOf(clusterOf([leader])).rows[0]?.remark;
  };
  expect(remarkAfter(0)).toContain("the list of members");
  expect(remarkAfter(2)).toBe("");
});

describe("the log of a definition", () => {
  const noKeys = { writes: [], conditional: false };
  const accepted = { description: "{add: 2}", returned: "2", changes: ["total = 2"] };
  const rejected = { description: "{add: -5}", error: "RangeError: negative", changes: [] };
  const counts = { count: 1, rejectedCount: 0, skippedCount: 0, timerCount: 0 };
  const batchAt = (index: number, batch: Partial<BatchView>): EntryView => ({
    ...entry(index, 1, "x"),
    intent: { ...noKeys, batch: { ...counts, commands: [accepted], ...batch } },
  });
  const log: EntryView[] = [
    batchAt(1, {}),
    { ...entry(2, 1, "switch to version 2"), intent: { ...noKeys, bookkeeping: "switch" } },
    batchAt(3, { commands: [rejected], rejectedCount: 1 }),
    batchAt(4, { commands: [{ description: "{add: 2}", changes: [] }], skippedCount: 1 }),
    { ...batchAt(5, {}), isSkipped: true },
    batchAt(6, { commands: [{ ...accepted, timerKey: '"t"' }], timerCount: 1 }),
    batchAt(7, { commands: [accepted, rejected], count: 95, rejectedCount: 12 }),
    { ...entry(8, 2, "·"), kind: "no-op" },
    // Nodes of 0.18.0 mark a checkpoint like this.
    { ...entry(9, 2, "compare the states"), intent: { ...noKeys, isCheckpoint: true } },
  ];
  const view = clusterOf([{ entries: log, stateMachine: { name: "", usesJson: true } }]);

  test("bookkeeping is narrow and explained, and the last command stays in view", () => {
    expect(logTableOf(view)).toMatchObject({ narrowIndexes: [2, 8, 9], lastChangeIndex: 7 });
    expect(describeEntry(view, 1, 9)[2]).toMatch(/^Bookkeeping: the nodes compare hashes/);
  });

  test.each([
    [1, "{add: 2}", "It returned 2. Its changes: total = 2."],
    [3, "✗ {add: -5}", "It was rejected with RangeError: negative. It changed nothing."],
    [4, "skipped {add: 2}", "It was skipped, because it is a duplicate"],
    [5, "ignored {add: 2}", "Ignored, because"],
    [6, 'timer "t": {add: 2}', "It returned 2."],
    [
      7,
      "95 commands, 12 ✗",
      "{add: -5} was rejected with RangeError: negative. The entry has 93 more.",
    ],
  ])("entry %i reads %s, and its tooltip has the outcome", (index, text, outcome) => {
    expect(cellText(log[index - 1]!, 20)).toBe(text);
    expect(describeEntry(view, 1, index).join(" ")).toContain(outcome);
  });

  test("a job's failed attempt is told from a rejected command", () => {
    const attempt = {
      description: 'attempt 2 of the job "j"',
      error: "Error",
      changes: [],
      isFailedAttempt: true,
    };
    const alone = batchAt(1, { commands: [attempt], failedAttemptCount: 1 });
    expect(cellText(alone, 40)).toBe('failed attempt 2 of the job "j"');
    expect(describeEntry(clusterOf([{ entries: [alone] }]), 1, 1).join(" ")).toContain(
      "It ended in the handler with Error. No command ran, and the job stays pending.",
    );
    const [mixed, several] = [3, 2].map((count) => batchAt(1, { count, failedAttemptCount: 2 }));
    expect([cellText(mixed!, 40), cellText(mixed!, 20), cellText(several!, 40)]).toEqual([
      "1 command; 2 failed job attempts",
      "3 items",
      "2 failed job attempts",
    ]);
  });

  test.each([
    [0, 0, "2 commands", ""],
    [1, 0, "2 commands: 1 rejected", ""],
    [0, 1, "2 commands: 1 skipped", ""],
    [1, 1, "2 commands: 1 rejected, 1 skipped", ""],
    [2, 0, "✗ 2 commands: 2 rejected", ", rejected"],
    [0, 2, "skipped 2 commands: 2 skipped", ", skipped"],
  ])(
    "a batch is marked only if all its commands share the outcome: %i rejected and %i skipped of 2",
    (rejectedCount, skippedCount, text, outcome) => {
      const batch = batchAt(1, { count: 2, rejectedCount, skippedCount });
      expect(cellText(batch, 40)).toBe(text);
      expect(cellLabel(batch, true).split("term 1, committed")[1]).toBe(outcome);
    },
  );
});
