/** Checks that the simulated cluster does what each part of an answer claims. */
import type { SolvedQuestion } from "../../../packages/lessons/src/questions/index.ts";
import { createReferee } from "../../../packages/lessons/src/challenges/referee.ts";
import { expect } from "vitest";

const { demonstrate } = createReferee();

export function checkDemonstrations({ kind, logs, parts, senderId = 1 }: SolvedQuestion): void {
  for (const { plan, nodeId = 1, accepted, choices, verdict } of parts) {
    if (plan === undefined) continue;
    const { nodes, marks } = demonstrate(plan).frames.at(-1)!;
    const after = nodes.map(({ entries }) => entries.map(({ term }) => term));
    const isYes = accepted[0] === "yes";
    const check = (value: unknown) => expect(value, `${JSON.stringify(logs)}: ${verdict}`);
    if (kind === "next-leader") check(nodes[nodeId - 1]!.role === "leader").toBe(isYes);
    else if (kind === "request-vote") check(nodes[nodeId - 1]!.votedFor === senderId).toBe(isYes);
    else if (kind === "append-entries")
      check(marks).toContainEqual(expect.objectContaining({ nodeId, text: accepted[0] }));
    else if (kind === "safe-entries") {
      const { nodeId: holderId, index } = choices[0]!.cells![0]!;
      check(after.some((log) => log[index - 1] === logs[holderId - 1]![index - 1])).toBe(isYes);
      check(nodes.some(({ role }) => role === "leader")).toBe(!isYes);
    } else if (kind === "possible-logs") check(after).toEqual(logs);
    else check(after[nodeId - 1]).toEqual(logs[nodeId - 1]);
  }
}
