/** Tests the periodic linearizability check. */
import type { Operation } from "@raftarium/linearizability";
import type { ObservationBody } from "@raftarium/observer";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createClientHistory } from "./client-history.ts";
import { monitorLinearizability } from "./linearizability.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/**
 * Returns a history in which one client's put is acknowledged and another client then reads `read`.
 */
function historyOf(read: string | null): readonly Operation[] {
  const put = { kind: "put", key: "fruit", value: "pear" } as const;
  const get = { kind: "get", key: "fruit", value: read } as const;
  return [
    { client: 1, call: 0, return: 10, action: put, outcome: "ok" },
    { client: 2, call: 20, return: 30, action: get, outcome: "ok" },
  ];
}

async function violationsOf(read: string | null): Promise<readonly ObservationBody[]> {
  const emitted: ObservationBody[] = [];
  const history = { ...createClientHistory(() => 0), operations: () => historyOf(read) };
  const stop = monitorLinearizability(history, {
    emit: (_nodeId, _incarnation, body) => void emitted.push(body),
  });
  await vi.advanceTimersByTimeAsync(20_000);
  stop();
  return emitted;
}

test("a read that misses an acknowledged write is reported once as a linearizability violation", async () => {
  expect(await violationsOf(null)).toMatchObject([
    { kind: "invariant-violated", invariant: "linearizability" },
  ]);
  expect(await violationsOf("pear")).toEqual([]);
});
