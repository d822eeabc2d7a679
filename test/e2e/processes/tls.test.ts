/**
 * Tests a rolling migration of real nodes to TLS under write load, and then several kinds of TLS
 * clients.
 */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { connect } from "node:tls";
import { promisify } from "node:util";
import { bytesOf } from "@raftarium/bytes";
import { openSession, type Outcome } from "@raftarium/client";
import { connectNodes, type ConnectOptions } from "@raftarium/client/connect";
import { createAuthority, type TestAuthority } from "@raftarium/certificates/testing";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { parse, stringify } from "yaml";
import { missingCommand, skipIfMissing } from "../../support/requirements.ts";
import { bundledCommand } from "./bundled-command.ts";
import { playgroundOf } from "./playground.ts";
import { stopChildProcess, eventually, startChildProcess } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

let authority: TestAuthority;
let cluster: StableCluster;
/** The nodes' TLS files. The variable `ann` holds the TLS files of the client user "ann". */
let tls: { certFile: string; keyFile: string; trustedCaFile: string };
let ann: typeof tls;

beforeAll(async () => {
  authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-tls-")));
  const trustedCaFile = authority.file;
  tls = { ...authority.node("node"), trustedCaFile };
  ann = { ...authority.client("ann"), trustedCaFile };
  cluster = await startStableCluster(3);
  return () => cluster.close();
});

/** Restarts a node with extra configuration, and waits until it knows a leader. */
async function restart(id: number, extraSettings: object): Promise<void> {
  const member = cluster.member(id);
  await stopChildProcess(member.process!);
  const config = parse(readFileSync(member.config, "utf8")) as object;
  // Without `attach`, the web UI needs nothing but its certificate.
  writeFileSync(member.config, stringify({ ...config, attach: undefined, ...extraSettings }));
  cluster.start(id);
  const { client, close } = connectNodes([member.address], { tls: ann });
  await eventually(`node ${id} has a leader`, async () => {
    const [status] = await client.status();
    return status?.outcome.outcome === "ok" && status.outcome.value.leader !== 0n
      ? true
      : undefined;
  });
  close();
}

const PAUSE_MS = 25;

/**
 * Starts a client that writes sequentially. `stop()` returns the outcomes of the writes that did
 * not succeed.
 */
function startWriter(options: ConnectOptions): { stop(): Promise<Outcome<unknown>[]> } {
  const stopping = new AbortController();
  const { client, close } = connectNodes(cluster.addresses, { timeoutMs: 60_000, ...options });
  const writing = (async () => {
    const opened = await openSession(client);
    if (opened.outcome !== "ok") return [opened];
    const failures: Outcome<unknown>[] = [];
    for (let n = 0; !stopping.signal.aborted; n += 1) {
      const put = await opened.value.put({ key: bytesOf("n"), value: bytesOf(`${n}`) });
      if (put.outcome !== "ok") failures.push(put);
      await setTimeout(PAUSE_MS);
    }
    return failures;
  })();
  return {
    async stop() {
      stopping.abort();
      return writing.finally(close);
    },
  };
}

test("no write fails during a rolling migration from plaintext to TLS", async () => {
  // A leader that restarts transfers leadership.
  cluster.allowElections();
  const plain = startWriter({});
  for (const id of [1, 2, 3]) await restart(id, { tls: { ...tls, allowPlain: true } });
  const secure = startWriter({ tls: ann });
  expect(await plain.stop()).toEqual([]);
  for (const id of [1, 2, 3]) await restart(id, { tls });
  expect(await secure.stop()).toEqual([]);
  const { client, close } = connectNodes(cluster.addresses);
  expect(await client.put({ key: bytesOf("a") })).toMatchObject({
    outcome: "failed",
    message: expect.stringContaining("expected TLS on this port") as string,
  });
  close();
});

test("the web UI attaches to nodes that require TLS", async () => {
  const attach = [await bundledCommand(), "attach"];
  const files = ["--cacert", ann.trustedCaFile, "--cert", ann.certFile, "--key", ann.keyFile];
  const [one = ""] = cluster.addresses;
  const webUi = await playgroundOf(
    startChildProcess(process.execPath, [...attach, one, "--port", "0", ...files]),
  );
  expect((await webUi.nodes()).map(({ id }) => id).toSorted()).toEqual(["1", "2", "3"]);
  await webUi.close();
});

test("a client that offers h2 and http/1.1 can use gRPC and JSON on one connection", async () => {
  const { address } = cluster.member(1);
  const [ca, cert, key] = [ann.trustedCaFile, ann.certFile, ann.keyFile].map((file) =>
    readFileSync(file),
  );
  const [host = "", port = ""] = address.split(":");
  const options = { host, port: Number(port), ca, cert, key, ALPNProtocols: ["h2", "http/1.1"] };
  const session = connectHttp2(`https://${address}`, { createConnection: () => connect(options) });
  onTestFinished(() => session.destroy());
  const json = session.request({ ":method": "POST", ":path": "/v3/maintenance/status" }).end("{}");
  expect(JSON.parse((await json.toArray()).join(""))).toHaveProperty("raftTerm");
  const headers = { ":method": "POST", "content-type": "application/grpc" };
  const grpc = session.request({ ...headers, ":path": "/etcdserverpb.Maintenance/Status" });
  grpc.resume().end(Buffer.alloc(5));
  expect((await once(grpc, "trailers"))[0]).toMatchObject({ "grpc-status": "0" });
});

test("etcdctl needs a client certificate and is authenticated as the user that the certificate names", async (context) => {
  skipIfMissing(context, missingCommand("etcdctl", "version"));
  const endpoints = cluster.addresses.map((address) => `https://${address}`);
  const etcdctl = async (...args: readonly string[]): Promise<string> => {
    const all = ["--endpoints", endpoints.join(), "--cacert", ann.trustedCaFile, ...args];
    const env = { ...process.env, ETCDCTL_API: "3" };
    return (await promisify(execFile)("etcdctl", all, { env })).stdout;
  };
  await expect(etcdctl("get", "fruit")).rejects.toThrow("found none; give it one");
  const asAnn = ["--cert", ann.certFile, "--key", ann.keyFile];
  expect(await etcdctl(...asAnn, "member", "list")).toContain(endpoints[0]);
  for (const line of [
    "user add root:secret",
    "user grant-role root root",
    "role add fruit",
    "role grant-permission fruit readwrite fruit",
    "user add ann:unknown",
    "user grant-role ann fruit",
    "auth enable",
  ]) {
    await etcdctl(...asAnn, ...line.split(" "));
  }
  expect(await etcdctl(...asAnn, "put", "fruit", "pear")).toBe("OK\n");
  await expect(etcdctl(...asAnn, "put", "bread", "rye")).rejects.toThrow("permission denied");
  expect(await etcdctl(...asAnn, "--user", "root:secret", "put", "bread", "rye")).toBe("OK\n");
});

test("a node presents a renewed certificate without a restart, and reports its expiry", async () => {
  const [host = "", port = ""] = cluster.member(1).address.split(":");
  const presentedName = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const socket = connect({ host, port: Number(port), ca: readFileSync(authority.file) }, () => {
        resolve(socket.getPeerCertificate().subject.CN);
        socket.destroy();
      }).on("error", reject);
    });
  expect(await presentedName()).toBe("node");
  const notAfter = new Date("2099-01-01");
  const usages = ["serverAuth", "clientAuth"] as const;
  const renewed = authority.issue("renewed", { hosts: [host], usages, notAfter });
  copyFileSync(renewed.keyFile, tls.keyFile);
  copyFileSync(renewed.certFile, tls.certFile);
  expect(await presentedName()).toBe("renewed");
  const [ca, cert, key] = [authority.file, ann.certFile, ann.keyFile].map((file) =>
    readFileSync(file),
  );
  const request = get({ host, port, path: "/metrics", ca, cert, key, agent: false });
  const [response] = (await once(request, "response")) as [IncomingMessage];
  expect(await text(response)).toContain(
    `raftarium_certificate_expiry_timestamp_seconds{file="${tls.certFile}"} ${notAfter.getTime() / 1000}\n`,
  );
});
