/**
 * Stub handlers that return UNIMPLEMENTED, for a service that the cluster's state machine does not
 * support.
 */
import type { DescService } from "@bufbuild/protobuf";
import { Status, type ServiceHandlers } from "@raftarium/protocol/rpc";
import { failed } from "../base/errors.ts";

export function unimplementedService<S extends DescService>(
  service: S,
  reason: string,
): ServiceHandlers<S> {
  // Throwing works for both unary and streaming methods.
  const refuse = (): never => {
    throw failed(Status.UNIMPLEMENTED, reason);
  };
  return Object.fromEntries(
    service.methods.map(({ localName }) => [localName, refuse]),
  ) as unknown as ServiceHandlers<S>;
}
