/**
 * The operator key, which gives the playground and its web UI full access even with auth enabled.
 * This grants nothing new, because the playground runs the nodes and owns their files. The nodes
 * inherit the key through the environment.
 */
import { randomBytes } from "node:crypto";
import type { Interceptor } from "@connectrpc/connect";
import { OPERATOR_HEADER, OPERATOR_VARIABLE } from "@raftarium/protocol/headers";

const key = randomBytes(32).toString("base64url");
process.env[OPERATOR_VARIABLE] = key;

/** Adds the operator key to a request. A user's own token takes precedence over the key. */
export const withOperatorKey: Interceptor = (next) => (request) => {
  request.header.set(OPERATOR_HEADER, key);
  return next(request);
};
