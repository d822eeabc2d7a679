/** Tests the repairs that fail, which ordinary seeds rarely reach. */
import { expect, test, vi } from "vitest";
import type { Reply, StateChunk, StateRequest } from "../base/ports.ts";
import { StateSender, fetchState } from "./repair.ts";

const HEALTHY = {
  health: { divergedIndex: null },
  state: { tiedIndex: 0 },
  gate: { maySnapshot: () => true },
};

test.each([
  ["it has diverged", { health: { divergedIndex: 3 } }, 0],
  ["it is part of a tie", { state: { tiedIndex: 3 } }, 0],
  ["it has not caught up", { gate: { maySnapshot: () => false } }, 0],
  ["it has abandoned the transfer", {}, 1],
])("a node refuses to send its state if %s", (reason, fields, sequence) => {
  const sender = new StateSender({ ...HEALTHY, ...fields } as never, {} as never);
  const request = { nodeId: 2, transferId: 1, appliedIndex: 5, sequence };
  expect(sender.read(request, 5)).toEqual(new Error(reason));
});

/** Repairs node 1. Node 2 fails after the first of two chunks, and node 3 sends both. */
function repair(backupError: Error | null) {
  const steps: string[] = [];
  const node = {
    basicStatus: () => ({ id: 1, appliedIndex: 5 }),
    configuration: () => ({ voters: [1, 2, 3], votersOutgoing: [], learners: [] }),
  };
  const replaceState = () => ({
    write: (data: Uint8Array) => steps.push(data.join(".")),
    abort: () => steps.push("abort"),
    end: () => steps.push("end"),
  });
  const ports = {
    randomSeed: () => 1,
    keepState: (_index: number, done: (error: Error | null) => void) => done(backupError),
    peer: (id: number) => ({
      readState({ sequence }: StateRequest, reply: Reply<StateChunk>) {
        const chunk = { index: 7, data: Uint8Array.of(id, sequence), isLast: sequence === 1 };
        reply(id === 2 && chunk.isLast ? new Error("lost") : chunk);
      },
    }),
  };
  const done = vi.fn<Reply<number>>();
  fetchState(node as never, { ...HEALTHY, replaceState } as never, ports as never, done);
  return { steps, results: done.mock.calls.flat() };
}

test("a repair whose source fails discards the partial copy and starts again at the next member", () => {
  expect(repair(null)).toEqual({ steps: ["2.0", "abort", "3.0", "3.1", "end"], results: [7] });
});

test("a repair leaves the state alone if its backup cannot be saved", () => {
  const error = new Error("the disk is full");
  expect(repair(error)).toEqual({ steps: [], results: [error] });
});

test("a node releases the snapshot of a transfer 10 seconds after its last request", () => {
  const release = vi.fn();
  const snapshot = () => ({
    next: () => ({ done: false, value: Uint8Array.of(1) }),
    return: release,
  });
  let nowMs = 0;
  const ports = { stateChunkBytes: 1, clusterMs: () => nowMs, monotonicMs: () => 0 };
  const sender = new StateSender({ ...HEALTHY, replicated: { snapshot } } as never, ports as never);
  for (const sequence of [0, 1, 2]) {
    sender.read({ nodeId: 2, transferId: 1, appliedIndex: 5, sequence }, 5);
    nowMs += 10_000;
    sender.expire(nowMs);
  }
  expect(release).not.toHaveBeenCalled();
  sender.expire(nowMs + 1);
  expect(release).toHaveBeenCalledOnce();
});
