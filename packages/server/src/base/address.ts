/** Parses and validates `host:port` addresses. An IPv6 host is written in brackets. */
import { isIP } from "node:net";

export { isLoopback } from "@raftarium/grpc/tls";

/** A host name has at most 253 characters (RFC 1035), and the port adds a few more. */
const LENGTH_MAX = 260;
const ADDRESS_PATTERN = /^(\[[0-9a-fA-F:.]+\]|[^\s:/?#@[\]\\]+):\d{1,5}$/;

/** Returns true if the text has the syntax of an address. The range of the port is not checked. */
export function hasAddressForm(text: string): boolean {
  // The URL parser validates the host: a host that it rejects cannot be dialed.
  return (
    text.length <= LENGTH_MAX &&
    ADDRESS_PATTERN.test(text) &&
    URL.canParse(`http://${text.slice(0, text.lastIndexOf(":"))}`)
  );
}

/** Returns true if the text is a valid address with a port in range. */
export function isAddress(text: string): boolean {
  return hasAddressForm(text) && splitAddress(text).port <= 65_535;
}

/** Splits a valid address into its host and port. */
export function splitAddress(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(":");
  return {
    host: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
  };
}

/** Puts an IPv6 address in brackets, and returns any other host unchanged. */
export function bracketHost(host: string): string {
  return isIP(host) === 6 ? `[${host}]` : host;
}

/**
 * Returns the `host` option of `net.Server.listen`. Without one, Node.js listens on `::` for both IPv6
 * and IPv4, and falls back to `0.0.0.0` on a host without IPv6.
 */
export function toListenHost(host: string): string | undefined {
  return host === "::" ? undefined : host;
}
