/** Formats the error of a failed playground RPC for display. */
import { Code, ConnectError } from "@connectrpc/connect";
import { stripEtcdPrefix } from "@raftarium/narration";

/**
 * Returns a readable message for a failed RPC.
 * @param description describes the operation, for example "crash node 3". It is not added to the
 *   playground's own errors, which already name the operation.
 */
export function formatRpcError(error: unknown, description?: string): string {
  const { rawMessage, code, cause, metadata } = ConnectError.from(error);
  const prefix = description === undefined ? "" : `cannot ${description}: `;
  // Each browser words network errors differently, so use a fixed message.
  if (cause instanceof TypeError) return `${prefix}the connection to the playground broke`;
  if (code === Code.Unimplemented) return `${prefix}this is not built yet`;
  const message = rawMessage.trim();
  if (message === "") return `${prefix}${Code[code] ?? "it failed"}`;
  // An error without a `grpc-message` header comes from the client library. etcd's errors have
  // their own prefix. Neither kind names the operation, so add it.
  const reason = stripEtcdPrefix(message);
  return metadata.has("grpc-message") && reason === message ? message : `${prefix}${reason}`;
}
