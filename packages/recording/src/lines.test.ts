/** Tests that a plain-text recording is complete. */
import { bytesOf } from "@raftarium/bytes";
import { expect, test } from "vitest";
import { parseObservationLines } from "./lines.ts";

const parse = (...lines: readonly unknown[]) =>
  parseObservationLines(bytesOf(lines.map((line) => `${JSON.stringify(line)}\n`).join("")));

test("an unpacked recording that is cut at the end of a line is rejected", () => {
  const observation = { nodeId: 1, incarnation: 1, sequence: 1, timeUs: 1, body: { kind: "gap" } };
  const start = [{ raftarium: "recording", version: 1 }, { view: {} }, observation];
  expect(parse(...start, { chunks: [] })).toEqual([observation]);
  expect(parse(observation)).toEqual([observation]);
  expect(() => parse(...start)).toThrow(/it is cut off.* jq -c/);
});
