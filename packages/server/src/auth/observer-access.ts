/**
 * Access control for the observer and control services. Observations reveal every key, so a node
 * that listens on a non-loopback address requires `attach.token`. Fault injection also requires
 * `attach.control`.
 */
import { createHash, timingSafeEqual } from "node:crypto";
import { status as Status } from "@grpc/grpc-js";
import { ATTACH_HEADER } from "@raftarium/protocol/headers";
import { StatusError, type Call } from "@raftarium/grpc";
import { isLoopback, splitAddress } from "../base/address.ts";
import type { NodeConfig } from "../config/load.ts";

/** Throws a StatusError with advice if the caller is not allowed in. */
type Admit = (call: Call) => void;

export interface ObserverAccess {
  readonly admit: Admit;
  /**
   * True if observers authenticate with `attach.token`, in which case RBAC does not apply to them.
   */
  readonly byToken: boolean;
}

/**
 * @param playground true if a playground started this node, which is then reachable only locally
 */
export function createObserverAccess(
  { id, listen, attach }: Pick<NodeConfig, "id" | "listen" | "attach">,
  playground: boolean,
): ObserverAccess {
  const token = attach?.token;
  if (playground) return UNRESTRICTED;
  if (token === undefined) {
    if (isLoopback(splitAddress(listen).host)) return UNRESTRICTED;
    const admit = (): never => {
      throw new StatusError(
        Status.PERMISSION_DENIED,
        `node ${id} does not accept observers: it listens on a non-loopback address (${listen}), and its ` +
          "configuration has no token; set attach.token there, and send it with the request",
      );
    };
    return { admit, byToken: false };
  }
  const expected = digestOf(token);
  const admit: Admit = ({ caller }) => {
    const given = caller.header(ATTACH_HEADER);
    if (given !== undefined && timingSafeEqual(digestOf(given), expected)) return;
    throw new StatusError(
      Status.UNAUTHENTICATED,
      `node ${id} requires a token from observers: expected attach.token from its configuration ` +
        `in the header ${ATTACH_HEADER} (--token-file FILE), got ${given === undefined ? "none" : "a different token"}`,
    );
  };
  return { admit, byToken: true };
}

const UNRESTRICTED: ObserverAccess = { admit: () => {}, byToken: false };

/** Hashes a token to a fixed length, which a constant-time comparison requires. */
function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
