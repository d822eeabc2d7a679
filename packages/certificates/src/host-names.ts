/** Converts hosts to the form that subjectAltName requires (RFC 5280, section 4.2.1.6). */
import { isIPv4, isIPv6 } from "node:net";
import { domainToASCII } from "node:url";

const LABEL = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/;
const NAME_LENGTH_MAX = 253;

/**
 * Returns an IP address without brackets, or a name in lowercase ASCII without a final dot. Returns
 * null if a certificate cannot hold the host.
 */
export function normalizeHost(host: string): string | null {
  if (isIPv4(host)) return host;
  const address = host.replace(/^\[(.*)\]$/, "$1");
  if (isIPv6(address)) return URL.parse(`http://[${address}]`)?.hostname.slice(1, -1) ?? null;
  // `domainToASCII` would decode a percent sign, and drop a path.
  if (/[\s%/?#\\]/.test(host)) return null;
  const name = domainToASCII(host).replace(/\.$/, "");
  // Verifiers accept a wildcard only as the first of at least three labels.
  const labels = name.replace(/^\*\.(?=.+\.)/, "").split(".");
  // A name such as `10.1` has become an address that the user did not write.
  const isName = !isIPv4(name) && labels.every((label) => LABEL.test(label));
  return isName && name.length <= NAME_LENGTH_MAX ? name : null;
}

/** @throws Error if a certificate cannot hold the host */
export function requireHost(host: string): string {
  const name = normalizeHost(host);
  if (name !== null) return name;
  throw new Error(
    `expected an IP address or a host name that a certificate can hold, got '${host}'; ` +
      "use labels of at most 63 letters, digits and inner hyphens, without a port",
  );
}
