/** Tests the agent's server. */
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import type { ConnectError } from "@connectrpc/connect";
import { outcomeOf } from "@raftarium/client";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { createAuthority } from "@raftarium/certificates/testing";
import { createSupervisor } from "@raftarium/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { createAgentClient } from "../attached/agent-client.ts";
import { startAgentServer } from "./server.ts";

test("the agent presents a renewed certificate on the next connection", async () => {
  const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-agent-")));
  const tls = authority.node("first");
  const renewed = authority.node("renewed");
  const host = "127.0.0.1";
  const supervisor = createSupervisor({ onChange: () => undefined });
  const { port, close } = await startAgentServer(supervisor, {
    files: [],
    host,
    port: 0,
    token: null,
    tls,
  });
  onTestFinished(async () => void (await Promise.all([close(), supervisor.close()])));
  const presentedSubject = async (): Promise<string | undefined> => {
    const socket = connect({ host, port, ca: readFileSync(authority.file) });
    await once(socket, "secureConnect");
    const subject = socket.getPeerX509Certificate()?.subject;
    socket.destroy();
    return subject;
  };
  expect(await presentedSubject()).toBe("CN=first");
  copyFileSync(renewed.certFile, tls.certFile);
  copyFileSync(renewed.keyFile, tls.keyFile);
  expect(await presentedSubject()).toBe("CN=renewed");
});

test("attach sends the token to an agent on loopback that has no TLS", async () => {
  const supervisor = createSupervisor({ onChange: () => undefined });
  const token = "a-token-that-is-long-enough";
  const options = { files: [], host: "127.0.0.1", port: 0, token, tls: null };
  const { port, close } = await startAgentServer(supervisor, options);
  onTestFinished(async () => void (await Promise.all([close(), supervisor.close()])));
  const client = createAgentClient(`http:${port}`, "127.0.0.1:7101", { agentToken: token });
  // An error about node 7 proves that the token was accepted, because the agent authenticates a
  // request before it looks up the node.
  await expect(client.perform("pause", 7)).rejects.toThrow(/through the agent at \S+ .*\b7\b/);
});

test("a wrong CA, a wrong token and a refused action are definite failures, and a new CA is used at once", async () => {
  const [old, current] = [1, 2].map(() =>
    createAuthority(mkdtempSync(join(tmpdir(), "raftarium-agent-"))),
  );
  const supervisor = createSupervisor({ onChange: () => undefined });
  const token = "a-token-that-is-long-enough";
  const options = { files: [], host: "127.0.0.1", port: 0, token, tls: current!.node("agent") };
  const { port, close } = await startAgentServer(supervisor, options);
  onTestFinished(async () => void (await Promise.all([close(), supervisor.close()])));
  const certificates = new CertificateFiles({ trustedCaFile: old!.file });
  const [right, wrong, missing] = [token, "wrong", undefined].map((agentToken) => {
    const client = createAgentClient(`https:${port}`, "127.0.0.1:7101", {
      agentToken,
      certificates,
    });
    return () =>
      client
        .perform("crash", 7)
        .catch((error: ConnectError) => `${outcomeOf(error)}: ${error.rawMessage}`);
  });
  expect(await right!()).toMatch(/^failed: .*certificate/);
  copyFileSync(current!.file, old!.file);
  expect(await right!()).toMatch(/^failed: .*agent at \S+ .*\b7\b/);
  expect(await wrong!()).toMatch(/^failed: .*--agent-token-file, got one that it rejects/);
  expect(await missing!()).toMatch(/^failed: .*--agent-token-file, got none/);
});

test("an agent without a token serves 127.0.0.2, but no web page", async ({ skip }) => {
  skip(process.platform !== "linux", "other systems have only 127.0.0.1 by default");
  const supervisor = createSupervisor({ onChange: () => undefined });
  const options = { files: [], host: "127.0.0.2", port: 0, token: null, tls: null };
  const { port, close } = await startAgentServer(supervisor, options);
  onTestFinished(async () => void (await Promise.all([close(), supervisor.close()])));
  const client = createAgentClient(`http:${port}`, "127.0.0.2:7101", {});
  await expect(client.perform("pause", 7)).rejects.toThrow(/through the agent at \S+ .*\b7\b/);
  const headers = { origin: "https://other.example" };
  expect((await fetch(`http://127.0.0.2:${port}/`, { method: "POST", headers })).status).toBe(403);
});
