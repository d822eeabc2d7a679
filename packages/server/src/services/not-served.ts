/** In place of a service that a cluster with another state machine doesn't have. */
import type { DescService } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import type { ServiceHandlers } from "@raftarium/grpc";
import { failed } from "../base/errors.ts";

export function notServed<S extends DescService>(service: S, reason: string): ServiceHandlers<S> {
  // Whatever kind of method it is.
  const refuse = (): never => {
    throw failed(Status.UNIMPLEMENTED, reason);
  };
  return Object.fromEntries(
    service.methods.map(({ localName }) => [localName, refuse]),
  ) as unknown as ServiceHandlers<S>;
}
