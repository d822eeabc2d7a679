/** Who asks, for people: what a call says of the program that made it. */
import type { ClientView } from "@raftarium/observer";
import type { Call } from "@raftarium/grpc";
import { CLIENT_HEADER } from "@raftarium/protocol/headers";

const AGENT_LENGTH_MAX = 120;
/** Before an IPv4 address, where a port is open for both versions. */
const MAPPED = "::ffff:";

export function clientOf({ caller }: Call): ClientView {
  const forwarded = caller.header(CLIENT_HEADER);
  if (forwarded !== undefined) return readClient(forwarded);
  const agent = caller.header("user-agent") ?? "";
  return { address: caller.peer.replace(MAPPED, ""), agent: agent.slice(0, AGENT_LENGTH_MAX) };
}

/** As a header's value. */
export function writtenClient({ address, agent }: ClientView): string {
  return `${address} ${agent}`;
}

function readClient(text: string): ClientView {
  const [address = "", ...agent] = text.split(" ");
  return { address, agent: agent.join(" ").slice(0, AGENT_LENGTH_MAX) };
}
