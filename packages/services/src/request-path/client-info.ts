/** Extracts a client's address and user agent from a call, for display to observers. */
import type { ClientView } from "@raftarium/observer";
import type { Call, Caller } from "@raftarium/protocol/rpc";
import { CLIENT_HEADER } from "@raftarium/protocol/headers";

const AGENT_LENGTH_MAX = 120;
/** The prefix of an IPv4-mapped IPv6 address, which a dual-stack socket reports. */
const IPV4_MAPPED_PREFIX = "::ffff:";

const ID_LENGTH_MAX = 200;

/** The ids that the client gate has given to callers. */
const clientIds = new WeakMap<Caller, string>();

export function setClientId(caller: Caller, id: string): void {
  clientIds.set(caller, id);
}

export function clientOf({ caller }: Call): ClientView {
  const forwarded = caller.header(CLIENT_HEADER);
  if (forwarded !== undefined) return parseClientHeader(forwarded);
  const agent = caller.header("user-agent") ?? "";
  const id = clientIds.get(caller);
  return {
    address: caller.peer.replace(IPV4_MAPPED_PREFIX, ""),
    agent: agent.slice(0, AGENT_LENGTH_MAX),
    ...(id !== undefined && { id }),
  };
}

/** Formats a client as the value of the header that accompanies a forwarded request. */
export function formatClientHeader({ address, agent, id }: ClientView): string {
  return `${address}${id === undefined ? "" : `#${encodeURIComponent(id)}`} ${agent}`;
}

function parseClientHeader(text: string): ClientView {
  const [source = "", ...agent] = text.split(" ");
  const [address = "", id] = source.split("#");
  return {
    address,
    agent: agent.join(" ").slice(0, AGENT_LENGTH_MAX),
    ...(id !== undefined && { id: decodeId(id).slice(0, ID_LENGTH_MAX) }),
  };
}

/** Any client can send the header, so its escapes may be malformed. */
function decodeId(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
