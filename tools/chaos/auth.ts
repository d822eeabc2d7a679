/** The credentials of a chaos run, whose nodes issue short-lived JWTs. */
import { createHmac, randomUUID } from "node:crypto";
import { withKind, type RaftClient } from "@raftarium/client";
import { Auth } from "@raftarium/protocol/etcd";

export const USER = { name: "root", password: randomUUID() };
export const JWT_SECRET = randomUUID();
export const TOKEN_TTL_MS = 3000;

/** Signs a JWT that stays valid. With logins, 1,000 watches would keep the nodes hashing passwords. */
export function signLastingToken(): string {
  const text = [
    { alg: "HS256" },
    { username: USER.name, revision: Number.MAX_SAFE_INTEGER, exp: 2 ** 32 },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${text}.${createHmac("sha256", JWT_SECRET).update(text).digest("base64url")}`;
}

export async function enableAuth({ call }: RaftClient, timeoutMs: number): Promise<void> {
  const { userAdd, roleAdd, userGrantRole, authEnable } = Auth.method;
  // A repeated step may find its work done. The last one fails if any other is missing.
  await call(userAdd, USER, withKind("repeatable", { timeoutMs }));
  await call(roleAdd, { name: "root" }, withKind("repeatable", { timeoutMs }));
  await call(
    userGrantRole,
    { user: USER.name, role: "root" },
    withKind("repeatable", { timeoutMs }),
  );
  const enabled = await call(authEnable, {}, withKind("repeatable", { timeoutMs }));
  if (enabled.outcome !== "ok") throw new Error(`cannot enable auth: ${enabled.message}`);
}
