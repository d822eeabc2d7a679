/** Tests that overrides and their outcomes keep their meaning between two replicas. */
import { fromBinary } from "@bufbuild/protobuf";
import { CHECKSUMS_MAX, Refusal, type ReplicaPeer } from "@raftarium/state-machine/replica";
import { ReplicaService } from "@raftarium/protocol/machine";
import { Status, encodeMessage } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import { replicaClient, replicaService } from "./replica-service.ts";

const TIME_RESET = { kind: "time-reset" } as const;

function clientOf(serve: (message: Uint8Array, respond: (response: object) => void) => void) {
  const sendToPeer = (_id: number, { message }: { message: Uint8Array }, respond: () => void) => {
    serve(message, respond);
    return true;
  };
  return replicaClient({ loop: { after: () => () => {} }, sendToPeer } as never, 2, (task) =>
    task(),
  );
}

test.each([
  ["an index", { kind: "source", sourceId: 3 }, 7],
  ["a refusal", TIME_RESET, new Refusal("no effect")],
  ["an unknown outcome", TIME_RESET, new Error("may commit")],
] as const)("a forwarded override returns %s unchanged", (_name, request, result) => {
  const { input, output } = ReplicaService.method.override;
  const override = vi.fn<ReplicaPeer["override"]>((_request, done) => done(result));
  const service = replicaService({ override } as never, {} as never);
  const reply = vi.fn();
  clientOf((message, respond) =>
    service.override({ request: fromBinary(input, message) } as never, (error, response) =>
      respond(error ?? { code: Status.OK, message: encodeMessage(output, response!) }),
    ),
  ).override(request, reply);
  expect(override.mock.lastCall![0]).toEqual(request);
  expect(reply.mock.calls).toStrictEqual([[result]]);
});

test("a poll for too many checksums is invalid", () => {
  const done = vi.fn();
  replicaService({} as never, {} as never).getReplica(
    { request: { count: CHECKSUMS_MAX.value + 1 } } as never,
    done,
  );
  expect(done.mock.calls).toMatchObject([[{ code: Status.INVALID_ARGUMENT }]]);
});
