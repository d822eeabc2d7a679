/** Why a call to the playground failed, in words for people. */
import { Code, ConnectError } from "@connectrpc/connect";
import { withoutServer } from "@raftarium/words";

/** @param what was asked for, as in "crash node 3": what the playground itself refuses says so. */
export function refusalWords(error: unknown, what?: string): string {
  const { rawMessage, code, cause, metadata } = ConnectError.from(error);
  const cannot = what === undefined ? "" : `cannot ${what}: `;
  // Each browser has words of its own for this.
  if (cause instanceof TypeError) return `${cannot}the connection to the playground broke`;
  if (code === Code.Unimplemented) return `${cannot}this is not built yet`;
  const said = rawMessage.trim();
  if (said === "") return `${cannot}${Code[code] ?? "it failed"}`;
  // Without this header it is this page's own library that speaks. etcd's texts have a mark of their
  // own, and leave out what was asked for.
  const reason = withoutServer(said);
  return metadata.has("grpc-message") && reason === said ? said : `${cannot}${reason}`;
}
