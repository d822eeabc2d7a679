/** Tests for the trace of a third-party run. */
import type { Finding } from "@raftarium/any-raft";
import { expect, test } from "vitest";
import { Story } from "./story.ts";

function finding(atUs: number): Finding {
  const words = { sentence: [], cause: "", promise: "", section: null, lessonId: null };
  return { kind: "trouble", name: "split votes", atUs, line: 1, nodeIds: [1], steps: [], ...words };
}

test("trace lines are ordered by time and have unique ids when findings arrive out of order", () => {
  const story = new Story();
  story.find(finding(20));
  story.find(finding(10));
  expect(story.lines.map(({ atUs }) => atUs)).toEqual([10, 20]);
  expect(new Set(story.lines.map(({ id }) => id)).size).toBe(2);
});
