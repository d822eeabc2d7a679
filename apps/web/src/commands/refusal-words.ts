/** Formats the error of a failed playground RPC for display. */
import { Code, ConnectError } from "@connectrpc/connect";
import { withoutServer } from "@raftarium/words";

/**
 * Returns a readable message for a failed RPC.
 * @param what describes the operation, for example "crash node 3". It is not added to the
 *   playground's own errors, which already name the operation.
 */
export function refusalWords(error: unknown, what?: string): string {
  const { rawMessage, code, cause, metadata } = ConnectError.from(error);
  const cannot = what === undefined ? "" : `cannot ${what}: `;
  // Each browser words network errors differently, so use a fixed message.
  if (cause instanceof TypeError) return `${cannot}the connection to the playground broke`;
  if (code === Code.Unimplemented) return `${cannot}this is not built yet`;
  const said = rawMessage.trim();
  if (said === "") return `${cannot}${Code[code] ?? "it failed"}`;
  // An error without a `grpc-message` header comes from the client library. etcd's errors have
  // their own prefix. Neither kind names the operation, so add it.
  const reason = withoutServer(said);
  return metadata.has("grpc-message") && reason === said ? said : `${cannot}${reason}`;
}
