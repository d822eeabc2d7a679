/** Ends a peer stream at each step of a forwarded request, and checks what its client is told. */
import { OUTCOME_HEADER } from "@raftarium/grpc";
import { expect, test, vi } from "vitest";
import type { ClientCall } from "./call.ts";
import { RequestForwarder, type RequestToForward } from "./forwarding.ts";

const REQUEST: RequestToForward = {
  method: "Put",
  message: new Uint8Array(60_000),
  patienceMs: 1,
  headers: [],
};

test.each([
  { step: "queued", restNotAccepted: false, outcome: "failed", sentCount: 0 },
  { step: "queued", restNotAccepted: true, outcome: "failed", sentCount: 0 },
  { step: "being written", restNotAccepted: false, outcome: "unknown", sentCount: 1 },
  { step: "being written", restNotAccepted: true, outcome: "failed", sentCount: 1 },
  { step: "written", restNotAccepted: false, outcome: "unknown", sentCount: 1 },
  { step: "written", restNotAccepted: true, outcome: "failed", sentCount: 1 },
  { step: "answered", restNotAccepted: false, outcome: "ok", sentCount: 1 },
  { step: "answered", restNotAccepted: true, outcome: "ok", sentCount: 1 },
])(
  "a request that is $step gets the outcome $outcome once (restNotAccepted: $restNotAccepted)",
  ({ step, restNotAccepted, outcome, sentCount }) => {
    const writes: (() => void)[] = [];
    const call = {
      allowLargeResponses() {},
      write: (_frame: unknown, done: () => void) => writes.push(done),
    };
    const forwarder = new RequestForwarder(call as unknown as ClientCall);
    // Together, these requests exceed each limit of the forwarder.
    for (let id = 1; id <= 30; id++) {
      const outcomes: unknown[] = [];
      const isAccepted = forwarder.forward(REQUEST, (response) => {
        const header = response?.headers.find(({ name }) => name === OUTCOME_HEADER);
        outcomes.push(response === null ? "unknown" : (header?.value ?? "ok"));
      });
      expect(isAccepted).toBe(true);
      const response = { id, code: 0, details: "", message: new Uint8Array(0), headers: [] };
      if (step !== "queued") forwarder.flush();
      if (step === "written" || step === "answered") writes[0]!();
      if (step === "answered") forwarder.handleResponses([response]);
      forwarder.failAll(restNotAccepted);
      if (step === "being written") writes[0]!();
      forwarder.flush();
      forwarder.handleResponses([response]);
      expect(outcomes).toEqual([outcome]);
      expect(writes.splice(0)).toHaveLength(sentCount);
    }
  },
);

test("a stream that writes nothing takes 1 MiB of small requests, and more once it has written them", () => {
  const write = vi.fn<ClientCall["write"]>();
  const forwarder = new RequestForwarder({
    allowLargeResponses() {},
    write,
  } as unknown as ClientCall);
  const forward = () => forwarder.forward({ ...REQUEST, message: new Uint8Array(1024) }, () => {});
  expect(Array.from({ length: 2000 }, forward).filter(Boolean)).toHaveLength(1025);
  forwarder.flush();
  expect(forward()).toBe(false);
  write.mock.lastCall![1]!();
  expect(forward()).toBe(true);
});
