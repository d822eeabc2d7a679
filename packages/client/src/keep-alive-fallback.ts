/** Renews leases on etcd, which has no RenewalService. */
import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import { RenewalService } from "@raftarium/protocol/machine";
import { NO_FALLBACK_HEADER } from "@raftarium/client-core";

const KEEP_ALIVE_PATH = "/etcdserverpb.Lease/LeaseKeepAlive";

/** Repeats an unimplemented Renew as a LeaseKeepAlive with one request, which in gRPC is the same call. */
export const keepAliveFallback: Interceptor = (next) => (request) => {
  if (request.service !== RenewalService || request.header.has(NO_FALLBACK_HEADER))
    return next(request);
  return next(request).catch((error: unknown) => {
    if (ConnectError.from(error).code !== Code.Unimplemented) throw error;
    const url = request.url.replace(/\/[^/]+\/Renew$/, KEEP_ALIVE_PATH);
    return next({ ...request, url }).catch(explainCancellation);
  });
};

/** etcd's gRPC proxy cancels a LeaseKeepAlive whose requests have ended, so no retry can succeed. */
function explainCancellation(error: unknown): never {
  // The status code depends on the proxy's version, but Go's message does not.
  if (ConnectError.from(error).rawMessage !== "context canceled") throw error;
  throw new ConnectError(
    "the server canceled the renewal, as etcd's grpc-proxy does; connect to the members directly",
    Code.Unimplemented,
  );
}
