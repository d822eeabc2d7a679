/** Tests how long a pod tries to leave a cluster that cannot remove it. */
import { Server, status as Status } from "@grpc/grpc-js";
import { StatusError, addService, type ServiceHandlers } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { Cluster } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectToMembers } from "./membership-client.ts";

test("a pod retries its removal until the timeout, and then reports the last error", async () => {
  const memberRemove = vi.fn((): never => {
    throw new StatusError(Status.NOT_FOUND, "etcdserver: member not found");
  });
  const server = new Server();
  const handlers = Object.fromEntries(
    Cluster.methods.map(({ localName }) => [localName, memberRemove]),
  );
  const memberList: ServiceHandlers<typeof Cluster>["memberList"] = (_call, done) => done(null, {});
  addService(server, Cluster, { ...handlers, memberList } as never);
  const address = await bindGrpcServer(server);
  const members = connectToMembers({ tls: undefined }, [address], () => {});
  onTestFinished(() => void [members.close(), server.forceShutdown()]);
  const clock = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const timesMs = [45_000, 45_001];
  const nextStep = (): "remove" => {
    clock.mockReturnValue(timesMs.shift()!);
    return "remove";
  };
  await expect(members.leave(1, nextStep, 45_000)).rejects.toThrow("member not found");
  expect(memberRemove).toHaveBeenCalledTimes(2);
});
