/** Tests the outcome of a request whose response cannot be sent. */
import { RESPONSE_BYTES_MAX } from "@raftarium/kv";
import { KV } from "@raftarium/protocol/etcd";
import { Chunks, type RpcError } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import { outcomeOf } from "../base/errors.ts";
import { LocalCall } from "../embedded/local-call.ts";
import { Rpc, RpcTracker } from "./request.ts";

const HOST = {
  loop: { nowMs: () => 0, wallMs: () => 0, after: () => () => {} },
  requestTimeoutMs: () => 1000,
  observing: () => false,
  backpressureLimits: {},
};
const OVERSIZED: unknown = Object.create(Chunks.prototype, {
  length: { value: RESPONSE_BYTES_MAX + 1 },
});

test.each([
  ["cannot be encoded", { header: { revision: "x" } }],
  ["is too large", OVERSIZED],
])(
  "if a response %s, only a request that is not in flight is reported as failed",
  (_problem, response) => {
    for (const isInFlight of [false, true]) {
      const done = vi.fn<(error: RpcError | null) => void>();
      const requests = new RpcTracker(HOST as never, {} as never, () => {});
      const rpc = new Rpc(requests, KV.method.txn, new LocalCall({}, {}), done);
      rpc.start(() => ({ description: "", write: true }));
      rpc.inFlight = isInFlight;
      rpc.succeed(response);
      const error = done.mock.lastCall![0]!;
      expect(error.details).toContain("cannot send the response");
      expect(outcomeOf(error)).toBe(isInFlight ? "unknown" : "failed");
    }
  },
);
