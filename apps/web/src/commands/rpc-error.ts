/** Formats the error of a failed playground RPC for display. */
import { Code, ConnectError } from "@connectrpc/connect";
import { formatCallFailure } from "@raftarium/client";
import { stripEtcdPrefix } from "@raftarium/narration";
import { ADVICE_HEADER, OUTCOME_HEADER } from "@raftarium/protocol/refusal";

/**
 * Returns a readable message for a failed RPC, with the node's advice.
 * @param description describes the operation, for example "crash node 3". It is not added to the
 *   playground's own errors, which already name the operation.
 */
export function formatRpcError(error: unknown, description?: string): string {
  const { rawMessage, code, cause, metadata } = ConnectError.from(error);
  const prefix = description === undefined ? "" : `cannot ${description}: `;
  // Each browser words network errors differently, so use a fixed message.
  if (cause instanceof TypeError) return `${prefix}the connection to the playground broke`;
  // A node that lacks an API, such as KV with a custom state machine, sends the outcome header and
  // its own message. Use the generic message only for other `Unimplemented` errors.
  if (code === Code.Unimplemented && !metadata.has(OUTCOME_HEADER))
    return `${prefix}the server does not support this request`;
  if (rawMessage.trim() === "") return `${prefix}${Code[code] ?? "it failed"}`;
  const advice = metadata.get(ADVICE_HEADER);
  const message = formatCallFailure({ message: rawMessage.trim(), advice });
  // Add the name of the operation to the errors that lack it: those from the client library, which
  // have no `grpc-message` header, and those with etcd's prefix.
  const reason = stripEtcdPrefix(message);
  return metadata.has("grpc-message") && reason === message ? message : `${prefix}${reason}`;
}
