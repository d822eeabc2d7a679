/** Property-based tests for comparing two cluster views. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { differencesBetween, type ViewDifference } from "./compare.ts";
import { EMPTY_VIEW } from "./fold.ts";
import { newNode } from "./node-fold.ts";
import type { ClusterNode, ClusterView } from "./view.ts";

const log = fc
  .array(
    fc.record({ term: fc.integer({ min: 1, max: 3 }), description: fc.constantFrom("·", "x=1") }),
    {
      maxLength: 5,
    },
  )
  .map((entries) =>
    entries
      .toSorted((a, b) => a.term - b.term)
      .map((entry, at) => ({ index: at + 1, kind: "command" as const, ...entry })),
  );

const node = fc.record({
  term: fc.integer({ min: 0, max: 4 }),
  role: fc.constantFrom("leader" as const, "follower" as const),
  health: fc.constantFrom("running" as const, "crashed" as const),
  appliedIndex: fc.integer({ min: 0, max: 5 }),
  entries: log,
  rows: fc
    .dictionary(fc.constantFrom("a", "b", "c"), fc.constantFrom("1", "2"))
    .map((rows) => Object.entries(rows).map(([key, value]) => ({ key, value }))),
});

const view = fc.array(node, { minLength: 1, maxLength: 4 }).map((nodes): ClusterView => ({
  ...EMPTY_VIEW,
  nodes: nodes.map((each, at): ClusterNode => ({ ...newNode(at + 1), ...each })),
}));

function swapped(difference: ViewDifference): ViewDifference {
  return { ...difference, here: difference.there, there: difference.here } as ViewDifference;
}

/**
 * Asserts, for each reported log difference, that the two views' logs are equal before its index
 * and differ at its index.
 */
function expectLogDifferences(
  here: ClusterView,
  there: ClusterView,
  found: readonly ViewDifference[],
): void {
  for (const [at, { entries, nodeId }] of here.nodes.entries()) {
    const others = there.nodes[at]?.entries;
    if (others === undefined || entries.length === 0 || others.length === 0) continue;
    const difference = found.find((one) => one.kind === "log" && one.nodeIds.includes(nodeId));
    const index = difference?.kind === "log" ? difference.index : Infinity;
    expect(entries.slice(0, index - 1)).toEqual(others.slice(0, index - 1));
    if (difference !== undefined) expect(entries[index - 1]).not.toEqual(others[index - 1]);
  }
}

describe("differencesBetween", () => {
  test("a view has no differences from itself", async () => {
    await fc.assert(
      fc.property(view, (one) => {
        expect(differencesBetween(one, one)).toEqual([]);
      }),
    );
  });

  test("swapping two views swaps the sides of each difference", async () => {
    await fc.assert(
      fc.property(view, view, (here, there) => {
        expect(differencesBetween(there, here)).toEqual(
          differencesBetween(here, there).map(swapped),
        );
      }),
    );
  });

  test("comparing two views reports exactly the log and term differences that exist", async () => {
    await fc.assert(
      fc.property(view, view, (here, there) => {
        const found = differencesBetween(here, there);
        expectLogDifferences(here, there, found);
        const terms = [here, there].map(({ nodes }) => Math.max(...nodes.map(({ term }) => term)));
        expect(found.some(({ kind }) => kind === "term")).toBe(terms[0] !== terms[1]);
        for (const difference of found) expect(difference.here).not.toEqual(difference.there);
      }),
    );
  });

  test("a different term, leader, log and key are each reported as a separate difference", () => {
    const first: ClusterNode = { ...newNode(1), health: "running", role: "leader" };
    const entry = { index: 4, term: 2, kind: "command", description: "x=1" } as const;
    const here = { ...first, term: 2, entries: [entry], rows: [{ key: "x", value: "1" }] };
    const there = { ...here, role: "follower", term: 3, rows: [], entries: [] } as const;
    const between = differencesBetween(
      { ...EMPTY_VIEW, nodes: [here] },
      { ...EMPTY_VIEW, nodes: [there] },
    );
    expect(between).toEqual([
      { kind: "term", here: 2, there: 3 },
      { kind: "leader", here: 1, there: null },
      {
        kind: "log",
        nodeIds: [1],
        index: 4,
        here: { term: 2, description: "x=1" },
        there: null,
      },
      { kind: "key", key: "x", here: "1", there: null },
    ]);
  });
});
