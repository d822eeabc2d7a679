/** Tests of how client requests are retried, forwarded and timed out. */
import type { ObservationBody } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import type { ProposalOutcome, ReadOutcome } from "@raftarium/node";
import { RequestDispatcher, type ForwardFailure, type RoutedWrite } from "./dispatcher.ts";
import { OpenRequest, RequestTracker, type RequestMetadata } from "./open-request.ts";

const FROM_CLIENT: RequestMetadata = {
  forwardedBy: null,
  name: null,
  clientTimeoutMs: Infinity,
  hasClientTimeout: false,
};

class Requests extends RequestTracker<string> {
  ms = 0;
  readonly observed: ObservationBody[] = [];
  nowMs = (): number => this.ms;
  observe = (body: ObservationBody): void => void this.observed.push(body);
  failed = (reason: string): string => `failed: ${reason}`;
  unknown = (reason: string): string => `unknown: ${reason}`;
  endOf = (detail: string) => ({ outcome: "failed", detail }) as const;
}

class Request extends OpenRequest<string> {
  readonly responses: string[] = [];
  isCanceled = false;
  get over(): boolean {
    return this.finished || this.isCanceled;
  }
  protected refuse(failure: string): void {
    this.responses.push(failure);
  }
}

/**
 * Dispatches a write on node 1. The write's proposals and forwarding attempts end with the given
 * outcomes, in order.
 */
function dispatchWrite(
  leaderId: number | null,
  proposals: ProposalOutcome<unknown>[],
  forwards: ForwardFailure<string>[] = [],
  metadata: Partial<RequestMetadata> = {},
  exclusion: string | null = null,
) {
  const requests = new Requests(
    {
      nodeId: 1,
      incarnation: 1,
      requestTimeoutMs: () => 1000,
      observing: () => true,
      showsRequest: () => true,
    },
    0,
  );
  const request = new Request(requests, { ...FROM_CLIENT, ...metadata });
  const tried: string[] = [];
  const node = {
    basicStatus: () => ({ id: 1, leaderId }) as never,
    read: (done: (outcome: ReadOutcome) => void) => done({ kind: "ready", index: 1 }),
  };
  const dispatcher = new RequestDispatcher<RoutedWrite<string>, string>(node, {
    later: (task) => task(),
    forward(write, target, onFailure) {
      tried.push(`forward to ${target}`);
      write.request.forwarded(target);
      const failure = forwards.shift();
      if (failure !== undefined) onFailure(failure);
    },
    exclusion: () => exclusion,
  });
  const write: RoutedWrite<string> = {
    request,
    ownCall: false,
    attempt() {
      if (dispatcher.forwardToLeader(write)) return;
      tried.push("propose");
      const outcome = proposals.shift();
      if (outcome?.kind === "applied") request.responses.push(`applied at ${outcome.index}`);
      else if (outcome !== undefined) dispatcher.retryOrFail(write, outcome);
    },
  };
  write.attempt();
  return { requests, request, tried, dispatcher, write };
}

const APPLIED = { kind: "applied", index: 7, term: 1, result: null } as const;
const NOT_LEADER = { kind: "refused", reason: "not-leader", leaderId: null } as const;

describe("write dispatch", () => {
  test("a write is proposed again if the earlier attempt cannot have taken effect", () => {
    const outcomes = [NOT_LEADER, { kind: "superseded", leaderId: null } as const, APPLIED];
    const { tried, request } = dispatchWrite(1, outcomes);
    expect(tried).toEqual(["propose", "propose", "propose"]);
    expect(request.responses).toEqual(["applied at 7"]);
  });

  test("a canceled write ends as soon as its entry is replaced", () => {
    const { tried, request, dispatcher, write } = dispatchWrite(1, []);
    request.isCanceled = true;
    dispatcher.retryOrFail(write, { kind: "superseded", leaderId: null });
    expect([tried, request.responses]).toEqual([["propose"], ["failed: leader-changed"]]);
  });

  test("a write is not retried if it may be in the leader's log", () => {
    const lost = { outcome: "unknown", failure: "lost", isRetryable: true } as const;
    const { tried, request } = dispatchWrite(2, [APPLIED], [lost]);
    expect([tried, request.responses]).toEqual([["forward to 2"], ["lost"]]);
    const unknown = dispatchWrite(1, [{ kind: "unknown", leaderId: 3 }, APPLIED]);
    expect([unknown.tried, unknown.request.responses]).toEqual([
      ["propose"],
      ["unknown: leader-failed"],
    ]);
  });

  test("a write is forwarded again after the leader has definitely rejected it", () => {
    const refused = { outcome: "failed", failure: "not leader", isRetryable: true } as const;
    const { tried } = dispatchWrite(2, [], [refused]);
    expect(tried).toEqual(["forward to 2", "forward to 2"]);
  });

  test("a removed node rejects a write with its exclusion error, although it still knows a leader", () => {
    const refused = { outcome: "failed", failure: "not leader", isRetryable: true } as const;
    const { tried, request } = dispatchWrite(2, [], [refused], {}, "was removed");
    expect([tried, request.responses]).toEqual([["forward to 2"], ["was removed"]]);
  });

  test("a write that another node forwarded is not forwarded again", () => {
    const refusal = { ...NOT_LEADER, leaderId: 3 };
    const { tried, request } = dispatchWrite(3, [refusal], [], { forwardedBy: 2 });
    expect([tried, request.responses]).toEqual([["propose"], ["failed: not-leader"]]);
  });

  test("a write that times out while in flight has an unknown outcome", () => {
    for (const leaderId of [1, 2]) {
      const { requests, request } = dispatchWrite(leaderId, []);
      requests.sweep(999);
      expect(request.responses).toEqual([]);
      requests.sweep(1000);
      expect([request.responses, requests.openCount]).toEqual([["unknown: timed-out"], 0]);
    }
  });
});

test("a request that is not in flight is rejected shortly before its client's timeout", () => {
  const { requests } = dispatchWrite(1, [APPLIED]);
  const request = new Request(requests, { ...FROM_CLIENT, clientTimeoutMs: 400 });
  requests.sweep(299);
  expect(request.responses).toEqual([]);
  requests.sweep(300);
  expect(request.responses).toEqual(["failed: timed-out"]);
});

test.each([
  { clientTimeoutMs: 500, isCanceled: false, clientGaveUp: true },
  { clientTimeoutMs: Infinity, isCanceled: true, clientGaveUp: true },
  { clientTimeoutMs: 5000, isCanceled: false, clientGaveUp: undefined },
])("the end of a request says whether its client gave up: %o", (each) => {
  const { requests, request } = dispatchWrite(1, [], [], { clientTimeoutMs: each.clientTimeoutMs });
  request.start(() => ({ description: "k=v", write: true }));
  request.isCanceled = each.isCanceled;
  requests.ms = 1000;
  requests.sweep(requests.ms);
  const ends = requests.observed.filter((body) => body.kind === "request-finished");
  expect(ends.map(({ clientGaveUp }) => clientGaveUp)).toEqual([each.clientGaveUp]);
});

test.each([
  { clientTimeoutMs: Infinity, hasClientTimeout: false, dueMs: 8200 },
  { clientTimeoutMs: 800, hasClientTimeout: true, dueMs: 4200 },
  { clientTimeoutMs: 800, hasClientTimeout: false, dueMs: 600 },
])(
  "slow motion stretches what remains of a timeout in cluster time: %o",
  ({ dueMs, ...metadata }) => {
    const { requests, request } = dispatchWrite(1, [], [], metadata);
    request.inFlight = false;
    Object.assign(requests.host, { requestTimeoutMs: () => 10_000 });
    expect(requests.sweep(200)).toBe(dueMs);
  },
);
