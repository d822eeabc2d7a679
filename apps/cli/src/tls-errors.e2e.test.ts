/** Tests that the errors about TLS name their cause, and the option that is missing. */
import { mkdtempSync, readFileSync } from "node:fs";
import { createSecureServer, type SecureServerOptions } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { connectNodes } from "@raftarium/client/connect";
import { MISSING_TOKEN_ERROR } from "@raftarium/client/login";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { RemoteStore } from "./import/remote-store.ts";
import { createTlsAdviser } from "./import/tls-advice.ts";
import { runCli } from "./testing/run.ts";

const authority = createAuthority(mkdtempSync(join(tmpdir(), "tls-errors-")));
const { certFile, keyFile } = authority.node("node");

/** Starts a node that requires a client certificate, and knows no user. */
async function serveTls(options: SecureServerOptions = {}): Promise<string> {
  const [ca, cert, key] = [authority.file, certFile, keyFile].map((file) => readFileSync(file));
  const range = (): never => {
    throw new ConnectError(MISSING_TOKEN_ERROR, Code.InvalidArgument);
  };
  const handler = connectNodeAdapter({ routes: ({ rpc }) => void rpc(KV.method.range, range) });
  const server = createSecureServer({ ca, cert, key, requestCert: true, ...options }, handler);
  onTestFinished(() => void server.close());
  return `127.0.0.1:${await listenOnLoopback(server)}`;
}

test.each<[string, string | undefined, SecureServerOptions]>([
  ["--from-cacert", undefined, {}],
  ["--from-cert and --from-key", authority.file, {}],
  ["--from-cert and --from-key", authority.file, { maxVersion: "TLSv1.2" }],
])("an import from a source with TLS asks for %s", async (missing, cacert, options) => {
  const endpoints = [await serveTls(options)];
  const tls = cacert === undefined ? undefined : { trustedCaFile: cacert };
  const { client, close } = connectNodes(endpoints, { tls, connectMs: 0, timeoutMs: Infinity });
  onTestFinished(close);
  const advise = createTlsAdviser("--from-", { cacert });
  const source = new RemoteStore(endpoints, client, () => {}, 0, advise);
  await expect(source.size()).rejects.toThrow(missing);
});

test("a certificate whose name is not a user gets a hint beside the node's message", async () => {
  const tls = ["--cacert", authority.file, "--cert", certFile, "--key", keyFile];
  const { stderr } = await runCli(["--endpoints", await serveTls(), ...tls, "get", "fruit"]);
  expect(stderr).toContain(MISSING_TOKEN_ERROR);
  expect(stderr).toContain(`The common name of the certificate ${certFile} is not a user.`);
});
