/** Wraps a service's handlers in the per-method authorization check. */
import type { DescService } from "@bufbuild/protobuf";
import { withCheck, type ServiceHandlers } from "@raftarium/grpc";
import type { Askers } from "./principals.ts";
import { needOf } from "./permissions.ts";

export function guardedBy<S extends DescService>(
  askers: Askers,
  service: S,
  handlers: ServiceHandlers<S>,
): ServiceHandlers<S> {
  return withCheck(service, handlers, (method) => {
    const needOfRequest = needOf(method);
    return (call) => {
      const need = needOfRequest(call.request);
      const isOpen = need === "none" || need === "per-key";
      const refusal = isOpen ? null : askers.refusal(call, { kind: need });
      if (refusal !== null) throw refusal;
    };
  });
}
