/** A fake gRPC node with scripted responses, for tests of `raft-client`. */
import type { DescService } from "@bufbuild/protobuf";
import { Server, status as Status, Metadata } from "@grpc/grpc-js";
import { Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { MembershipService } from "@raftarium/protocol/machine";
import { StatusError, addService, type ServiceImplementation } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { onTestFinished } from "vitest";
import { runCli, type CliRunResult, type TestEnvironment } from "./run.ts";

export type KvServiceHandlers = ServiceImplementation<typeof KV>;

function rejectUnimplemented(_call: unknown, done: (error: Error) => void): void {
  done(new StatusError(Status.UNIMPLEMENTED, "not in this test"));
}

export function unimplementedHandlers<S extends DescService>({
  methods,
}: S): ServiceImplementation<S> {
  const all = methods.map(({ localName }) => [localName, rejectUnimplemented]);
  return Object.fromEntries(all) as ServiceImplementation<S>;
}

/**
 * Runs `raft-client` against a fake node. Methods that the test did not supply return
 * UNIMPLEMENTED.
 */
export interface FakeNodeCli {
  (argv: readonly string[], environment?: TestEnvironment): Promise<CliRunResult>;
  readonly endpoint: string;
}

export async function startFakeNodeCli(
  methods: Partial<KvServiceHandlers> = {},
): Promise<FakeNodeCli> {
  const server = new Server();
  addService(server, KV, { ...unimplementedHandlers(KV), ...methods });
  addService(server, Cluster, {
    ...unimplementedHandlers(Cluster),
    memberList: (_call, done) =>
      done(null, { members: [{ ID: 1n, name: "node-1", peerURLs: ["http://h:1"] }] }),
    memberAdd: (call, done) => {
      const { peerURLs, isLearner } = call.request;
      const [id = "0"] = call.metadata.get("raftarium-member-id");
      const member = { ID: BigInt(String(id)), name: "new", peerURLs, isLearner };
      done(null, { member, members: [{ ID: 1n, peerURLs: ["http://127.0.0.1:1"] }, member] });
    },
  });
  addService(server, MembershipService, {
    ...unimplementedHandlers(MembershipService),
    getClusterName: (_call, done) => done(null, { name: "a: b" }),
    setVoters: (call, done) =>
      call.request.nodeIds.join() === "1,2"
        ? done(null, {})
        : done(statusError(Status.NOT_FOUND, "etcdserver: member not found", "failed")),
  });
  addService(server, Maintenance, {
    ...unimplementedHandlers(Maintenance),
    status: (_call, done) =>
      done(null, {
        header: { memberId: 1n, revision: 9n },
        leader: 1n,
        raftTerm: 4n,
        raftIndex: 8n,
        errors: ["etcdserver: no leader", "Node 1 waits for its disk, 2.1 s"],
      }),
    moveLeader: (call, done) =>
      call.request.targetID === 2n
        ? done(null, {})
        : done(
            statusError(Status.FAILED_PRECONDITION, "etcdserver: bad leader transferee", "failed"),
          ),
  });
  onTestFinished(() => server.forceShutdown());
  const endpoint = await bindGrpcServer(server);
  const client = (argv: readonly string[], environment?: TestEnvironment) =>
    runCli(["--endpoints", endpoint, ...argv], environment);
  return Object.assign(client, { endpoint });
}

export function statusError(code: Status, text: string, outcome: string): StatusError {
  const metadata = new Metadata();
  metadata.set("raftarium-outcome", outcome);
  return new StatusError(code, text, metadata);
}

export const utf8Bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
