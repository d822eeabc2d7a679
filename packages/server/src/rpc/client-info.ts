/** Extracts a client's address and user agent from a call, for display to observers. */
import type { ClientView } from "@raftarium/observer";
import type { Call } from "@raftarium/grpc";
import { CLIENT_HEADER } from "@raftarium/protocol/headers";

const AGENT_LENGTH_MAX = 120;
/** The prefix of an IPv4-mapped IPv6 address, which a dual-stack socket reports. */
const IPV4_MAPPED_PREFIX = "::ffff:";

export function clientOf({ caller }: Call): ClientView {
  const forwarded = caller.header(CLIENT_HEADER);
  if (forwarded !== undefined) return parseClientHeader(forwarded);
  const agent = caller.header("user-agent") ?? "";
  return {
    address: caller.peer.replace(IPV4_MAPPED_PREFIX, ""),
    agent: agent.slice(0, AGENT_LENGTH_MAX),
  };
}

/** Formats a client as the value of the header that accompanies a forwarded request. */
export function formatClientHeader({ address, agent }: ClientView): string {
  return `${address} ${agent}`;
}

function parseClientHeader(text: string): ClientView {
  const [address = "", ...agent] = text.split(" ");
  return { address, agent: agent.join(" ").slice(0, AGENT_LENGTH_MAX) };
}
