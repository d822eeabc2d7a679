/** Tests the table of link faults. */
import { link } from "@raftarium/observer/testing";
import { describe, expect, test } from "vitest";
import type { LinkView } from "./index.ts";
import { CUT, FaultError, NO_LINK_FAULT, affects, createLinkTable } from "./index.ts";

const cuts = (links: readonly LinkView[]): string[] =>
  links.filter(({ cut }) => cut).map(({ source, target }) => `${source}>${target}`);

describe("LinkTable", () => {
  test("a link fault applies to one direction only, until it is cleared", () => {
    const table = createLinkTable(() => [1, 2, 3]);
    table.set(link(1, 2, { delayMs: 40, messageKinds: ["vote"] }));
    expect(table.of(1, 2)).toEqual({ ...NO_LINK_FAULT, delayMs: 40, messageKinds: ["vote"] });
    expect(table.of(2, 1)).toEqual(NO_LINK_FAULT);
    table.set(link(1, 2, { messageKinds: ["vote"] }));
    expect(table.of(1, 2)).toEqual(NO_LINK_FAULT);
    expect(table.links()).toEqual([]);
  });

  test("a partition cuts links between groups in both directions and isolates nodes that are in no group", () => {
    const table = createLinkTable(() => [1, 2, 3, 4]);
    table.partition([[1, 2], [3]]);
    expect(cuts(table.links())).toEqual([
      "1>3",
      "1>4",
      "2>3",
      "2>4",
      "3>1",
      "3>2",
      "3>4",
      "4>1",
      "4>2",
      "4>3",
    ]);
  });

  test("a new partition replaces the previous one and keeps delays within a group", () => {
    const table = createLinkTable(() => [1, 2, 3]);
    table.set(link(1, 2, { delayMs: 9 }));
    table.partition([[1, 2], [3]]);
    table.partition([[1, 2, 3]]);
    expect(table.links()).toEqual([link(1, 2, { delayMs: 9 })]);
  });

  test("a cut replaces a fault of some message kinds instead of extending it to all kinds", () => {
    const table = createLinkTable(() => [1, 2]);
    table.set(link(1, 2, { delayMs: 9, messageKinds: ["vote"] }));
    table.partition([]);
    expect(table.of(1, 2)).toEqual(CUT);
  });

  test("a new node gets only what all links share, even if it replaces one of two nodes", () => {
    let ids = [1, 2];
    const table = createLinkTable(() => ids);
    table.setAll([link(1, 2, { delayMs: 9 }), link(2, 1, { ...CUT, delayMs: 50, dropRate: 0.5 })]);
    ids = [1];
    table.prune();
    table.join(3);
    expect(table.links()).toEqual([link(1, 3, { delayMs: 9 }), link(3, 1, { delayMs: 9 })]);
    table.heal();
    table.join(4);
    expect(table.links()).toEqual([]);
  });

  test("prune removes the link faults of removed nodes, and heal removes all link faults", () => {
    let ids = [1, 2, 3];
    const table = createLinkTable(() => ids);
    table.partition([[1], [2], [3]]);
    ids = [1, 2];
    table.prune();
    expect(cuts(table.links())).toEqual(["1>2", "2>1"]);
    table.heal();
    expect(table.links()).toEqual([]);
  });

  test("setAll changes no link if one of the links is invalid", () => {
    const table = createLinkTable(() => [1, 2, 3]);
    table.set(link(1, 2, CUT));
    expect(() => table.setAll([link(2, 3, CUT), link(3, 9, CUT)])).toThrow(FaultError);
    expect(cuts(table.links())).toEqual(["1>2"]);
    table.setAll([link(2, 3, CUT)]);
    expect(cuts(table.links())).toEqual(["1>2", "2>3"]);
  });

  test("a link fault affects the message kinds that it lists, or all kinds if it lists none", () => {
    expect(affects(CUT, "snapshot")).toBe(true);
    expect(affects({ ...CUT, messageKinds: ["vote"] }, "snapshot")).toBe(false);
    expect(affects({ ...CUT, messageKinds: ["vote"] }, "vote")).toBe(true);
  });
});
