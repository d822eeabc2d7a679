/** Resolves the credentials of a command, prompting for a password at most once. */
import type { ClientOptions } from "@raftarium/client";
import { CredentialsError, withPassword, type Credentials } from "@raftarium/client/credentials";
import { parseToken } from "@raftarium/grpc/token-file";
import type { CliIo } from "./io.ts";

export type ClientCredentials = Pick<ClientOptions, "user" | "token">;

/**
 * Returns a function that resolves the credentials once. That function rejects with a
 * CredentialsError before any request is sent.
 */
export function createAuthenticator(
  {
    user,
    authJwtToken,
  }: { readonly user?: Credentials | undefined; readonly authJwtToken?: string | undefined },
  io: Pick<CliIo, "readSecret">,
): () => Promise<ClientCredentials> {
  const resolve = async (): Promise<ClientCredentials> => {
    if (authJwtToken !== undefined) return { token: checkedToken(authJwtToken) };
    if (user === undefined) return {};
    return { user: await withPassword(user, (prompt) => io.readSecret(prompt)) };
  };
  let resolved: Promise<ClientCredentials> | undefined;
  return () => {
    resolved ??= resolve();
    return resolved;
  };
}

function checkedToken(text: string): string {
  try {
    return parseToken(text, "--auth-jwt-token", "grpc");
  } catch (error) {
    throw new CredentialsError((error as Error).message);
  }
}
