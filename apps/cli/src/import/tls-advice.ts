/** Names the TLS option that a failed connection of an import probably lacks. */

/** Returns advice for the message of a failed request, or undefined if it has none. */
export type Adviser = (message: string) => string | undefined;

/** @param prefix the beginning of the cluster's options, which is `--from-` for the source. */
export function createTlsAdviser(
  prefix: string,
  { cacert, cert }: { readonly cacert?: string | undefined; readonly cert?: string | undefined },
): Adviser {
  return (message) => {
    // TLS 1.2 has no alert of its own for a missing certificate.
    if (cert === undefined && /client certificate|bad certificate|handshake failure/.test(message))
      return `pass ${prefix}cert and ${prefix}key`;
    if (cacert === undefined && /closed the connection|ECONNRESET|EPIPE|another CA/.test(message))
      return `if it uses TLS, pass its CA in ${prefix}cacert`;
    return undefined;
  };
}
