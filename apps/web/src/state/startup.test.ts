/** Tests which logs and terms still belong to a cluster's start. */
import type { EntryView } from "@raftarium/observer";
import { clusterOf } from "@raftarium/observer/testing";
import { expect, test } from "vitest";
import { isPastStartup } from "./startup.ts";

const KINDS: Readonly<Record<string, EntryView["kind"]>> = { "·": "no-op", "a=1": "command" };

test.each([
  ["a normal start", false, 1, 1, ["·", "3 voters"]],
  ["a founder that starts late", false, 1, 1, ["·", "3 voters", "3 voters"]],
  ["a first election that takes two terms", false, 2, 2, ["·", "3 voters"]],
  ["a second election", true, 2, 1, ["·", "3 voters"]],
  ["a write", true, 1, 1, ["·", "3 voters", "a=1"]],
  ["a new node", true, 1, 1, ["·", "3 voters", "learner 4"]],
])("%s is past the startup: %s", (_, expected, term, entryTerm, descriptions) => {
  const entries = descriptions.map((description, at) => ({
    index: at + 1,
    term: entryTerm,
    kind: KINDS[description] ?? "configuration",
    description,
  }));
  expect(isPastStartup(clusterOf([{ term, entries }]).nodes[0]!)).toBe(expected);
});
