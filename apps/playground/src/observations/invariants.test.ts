/** Tests the live invariant check on the observation stream. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createObservationChecker } from "@raftarium/checker";
import type { ObservationBody } from "@raftarium/observer";
import { message, role } from "@raftarium/observer/testing";
import { ObservationStream } from "./observation-stream.ts";
import { monitorInvariants } from "./invariants.ts";

let stream: ObservationStream;
let nowUs = 0;

beforeEach(() => {
  vi.useFakeTimers();
  nowUs = 1_000_000;
  stream = new ObservationStream({ nowUs: () => nowUs });
});

afterEach(() => {
  stream.close();
  vi.useRealTimers();
});

function settle(): void {
  for (let round = 0; round < 20; round += 1) {
    nowUs += 20_000;
    vi.advanceTimersByTime(20);
  }
}

function emit(nodeId: number, sequence: number, body: ObservationBody): void {
  stream.receive(nodeId, [{ nodeId, incarnation: 1, sequence, timeUs: nowUs, body }]);
}

const leads = role("leader", 3);

test("each distinct invariant violation is emitted once, with its explanation", () => {
  const checker = createObservationChecker();
  monitorInvariants(stream, {
    observe: (observation) =>
      observation.body.kind === "role-changed"
        ? [
            {
              invariant: "election safety",
              explanation: `node ${observation.nodeId} must not lead`,
              nodeIds: [],
            },
          ]
        : checker.observe(observation),
  });
  emit(1, 1, leads);
  emit(1, 2, leads);
  emit(2, 1, leads);
  settle();
  expect(stream.view().violations).toMatchObject([
    { invariant: "election safety", explanation: "node 1 must not lead" },
    { invariant: "election safety", explanation: "node 2 must not lead" },
  ]);
});

test("the invariant checker gets receive events that have no send event, and gaps that nodes report", () => {
  const seen: string[] = [];
  monitorInvariants(stream, {
    observe({ body }) {
      seen.push(body.kind);
      return [];
    },
  });
  emit(1, 1, leads);
  emit(2, 1, { kind: "message-received", ...message(1, 2, 9), sentAtUs: nowUs });
  settle();
  expect(seen).toEqual(["role-changed", "message-received"]);
  emit(1, 2, { kind: "gap", droppedCount: 4 });
  settle();
  expect(seen.at(-1)).toBe("gap");
});
