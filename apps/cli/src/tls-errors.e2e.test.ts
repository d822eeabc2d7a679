/** Tests that the errors about TLS name their cause. */
import { mkdtempSync, readFileSync } from "node:fs";
import { createSecureServer } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { MISSING_TOKEN_ERROR } from "@raftarium/client/login";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "./testing/run.ts";

const authority = createAuthority(mkdtempSync(join(tmpdir(), "tls-errors-")));
const { certFile, keyFile } = authority.node("node");

/** Starts a node that requires a client certificate, and knows no user. */
async function serveTls(): Promise<string> {
  const [ca, cert, key] = [authority.file, certFile, keyFile].map((file) => readFileSync(file));
  const range = (): never => {
    throw new ConnectError(MISSING_TOKEN_ERROR, Code.InvalidArgument);
  };
  const handler = connectNodeAdapter({ routes: ({ rpc }) => void rpc(KV.method.range, range) });
  const server = createSecureServer({ ca, cert, key, requestCert: true }, handler);
  onTestFinished(() => void server.close());
  return `127.0.0.1:${await listenOnLoopback(server)}`;
}

test("a certificate whose name is not a user gets a hint beside the node's message", async () => {
  const tls = ["--cacert", authority.file, "--cert", certFile, "--key", keyFile];
  const { stderr } = await runCli(["--endpoints", await serveTls(), ...tls, "get", "fruit"]);
  expect(stderr).toContain(MISSING_TOKEN_ERROR);
  expect(stderr).toContain(`The common name of the certificate ${certFile} is not a user.`);
});
