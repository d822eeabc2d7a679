/** Test helpers for scripted nodes with authentication. */
import { Metadata } from "@grpc/grpc-js";
import { Auth } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import type { Claims, JwtProvider, ServiceHost } from "@raftarium/services";
import { serveScriptedNode, type ServedNode } from "./scripted-node.ts";

export const ROOT_LOGIN = { name: "root", password: "root's" };

/** Issues JWTs without a signature, for tests of the rules that apply to their claims. */
export const UNSIGNED_JWT: JwtProvider = {
  sign: (claims) => btoa(JSON.stringify(claims)),
  read: (token) => JSON.parse(atob(token)) as Claims,
};

export async function addRoot({ client }: ServedNode): Promise<void> {
  await callUnary(client, Auth.method.userAdd, ROOT_LOGIN);
  await callUnary(client, Auth.method.userGrantRole, { user: "root", role: "root" });
}

/** Starts a test server whose node is the leader, with auth enabled and `root` as the only user. */
export async function serveWithAuth(host: Partial<ServiceHost> = {}): Promise<ServedNode> {
  const node = await serveScriptedNode(1, host);
  await addRoot(node);
  await callUnary(node.client, Auth.method.authEnable, {});
  return node;
}

/** Logs in and returns call options that carry the token. */
export async function withToken(
  { client }: ServedNode,
  login: typeof ROOT_LOGIN,
): Promise<{ metadata: Metadata }> {
  const { token } = await callUnary(client, Auth.method.authenticate, login);
  const metadata = new Metadata();
  metadata.set(TOKEN_HEADER, token);
  return { metadata };
}

/** Returns the message of the gRPC error that a refused watch's `cancel_reason` quotes. */
export function messageOfCancelReason(cancelReason = ""): string {
  return cancelReason.replace(/^rpc error: code = \w+ desc = /, "");
}
