/** `host:port`, the host of an IPv6 address in brackets. */
import { BlockList, isIP } from "node:net";

/** A name has 253 characters at most (RFC 1035). */
const LENGTH_MAX = 260;
const FORM = /^(\[[0-9a-fA-F:.]+\]|[^\s:/?#@[\]\\]+):\d{1,5}$/;

/** Whether it looks like an address, whatever its port. */
export function hasAddressForm(text: string): boolean {
  // The URL parser knows which hosts are valid: what it can't read, nobody can dial.
  return (
    text.length <= LENGTH_MAX &&
    FORM.test(text) &&
    URL.canParse(`http://${text.slice(0, text.lastIndexOf(":"))}`)
  );
}

/** Whether it can be listened on and dialled. */
export function isAddress(text: string): boolean {
  return hasAddressForm(text) && splitAddress(text).port <= 65_535;
}

/** The host and port of a valid address. */
export function splitAddress(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(":");
  return {
    host: address.slice(0, colon).replace(/^\[|\]$/g, ""),
    port: Number(address.slice(colon + 1)),
  };
}

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet("127.0.0.0", 8);
LOOPBACK.addAddress("::1", "ipv6");

/** Whether only this machine reaches that host. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || LOOPBACK.check(host, isIP(host) === 6 ? "ipv6" : "ipv4");
}
