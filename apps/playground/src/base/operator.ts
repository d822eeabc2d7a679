/**
 * Where users have rights, the playground may do everything all the same, and so may who uses its page: it
 * runs the nodes, and has their files. The nodes that it starts inherit a key, which it shows to them.
 */
import { randomBytes } from "node:crypto";
import type { Interceptor } from "@connectrpc/connect";
import { OPERATOR_HEADER, OPERATOR_VARIABLE } from "@raftarium/protocol/headers";

const key = randomBytes(32).toString("base64url");
process.env[OPERATOR_VARIABLE] = key;

/** A user's own token counts more. */
export const asOperator: Interceptor = (next) => (request) => {
  request.header.set(OPERATOR_HEADER, key);
  return next(request);
};
