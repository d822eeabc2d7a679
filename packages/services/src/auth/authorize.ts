/** Wraps a service's handlers in the per-method authorization check. */
import type { DescService } from "@bufbuild/protobuf";
import { withPrecheck, type ServiceHandlers } from "@raftarium/protocol/rpc";
import type { Authenticator } from "./principals.ts";
import { authRequirementOf } from "./permissions.ts";

export function withAuthorization<S extends DescService>(
  authenticator: Authenticator,
  service: S,
  handlers: ServiceHandlers<S>,
): ServiceHandlers<S> {
  return withPrecheck(service, handlers, (method) => {
    const requirementOfRequest = authRequirementOf(method);
    return (call) => {
      const requirement = requirementOfRequest(call.request);
      const skipsCheck = requirement === "none" || requirement === "per-key";
      const rejection = skipsCheck ? null : authenticator.authorize(call, { kind: requirement });
      if (rejection !== null) throw rejection;
    };
  });
}
