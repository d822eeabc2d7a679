/** Tests attaching the web UI to a running cluster, with TLS, control tokens, agents and auth. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Metadata } from "@grpc/grpc-js";
import { Auth, Cluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { createAuthority, type CertificateKeyPair } from "@raftarium/certificates/testing";
import { stringify } from "yaml";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { bundledCommand } from "./bundled-command.ts";
import { startCluster } from "./cluster.ts";
import { playgroundOf, type Playground } from "./playground.ts";
import { freePorts } from "@raftarium/supervisor";
import { stopChildProcess, eventually, startChildProcess, type RunningProcess } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";
import { CONTROL_TOKEN, STABLE_TIMING } from "./elections.ts";

const attach = [await bundledCommand(), "attach"];
const agent = join(import.meta.dirname, "../../../apps/playground/src/agent/main.ts");
const directory = mkdtempSync(join(tmpdir(), "raftarium-attach-"));
const logs = new Map<number, () => string>();
let cluster: StableCluster;
let webUi: Playground;
let agentRunning: RunningProcess | undefined;
/** The certificate that the nodes and the agent share. */
let certificate: CertificateKeyPair;
let tls: object;
const tokenFile = join(directory, "token");

beforeAll(async () => {
  const authority = createAuthority(directory);
  certificate = authority.node("node");
  tls = { ...certificate, trustedCaFile: authority.file };
  writeFileSync(tokenFile, CONTROL_TOKEN);
  // Allow plaintext, because this test's own gRPC clients do not use TLS.
  cluster = await startStableCluster(3, { tls: { ...tls, allowPlain: true } });
  for (const { id } of cluster.members) collectLog(id);
  await cluster.leader();
  const { certFile, keyFile } = authority.client("page");
  const tlsFlags = ["--cacert", authority.file, "--cert", certFile, "--key", keyFile];
  const tokens = ["--token-file", tokenFile, "--agent-token-file", tokenFile];
  const args = [...attach, cluster.member(2).address, "--port", "0", ...tlsFlags, ...tokens];
  webUi = await playgroundOf(startChildProcess(process.execPath, args));
});

afterAll(async () => {
  if (agentRunning !== undefined) await stopChildProcess(agentRunning);
  await webUi?.close();
  await cluster?.close();
});

/**
 * Appends the output of the node's current process to the log collected from its earlier
 * incarnations.
 */
function collectLog(id: number): void {
  const before = logs.get(id)?.() ?? "";
  const { process: running } = cluster.member(id);
  logs.set(id, () => before + (running?.output() ?? ""));
}

interface LogLine {
  readonly msg?: string;
  readonly term?: number;
}

/** Returns the leader of each term from `sinceTerm` on, according to the nodes' logs. */
function leadersByLogs(sinceTerm: number): string[] {
  return [...logs].flatMap(([id, log]) =>
    log()
      .split("\n")
      .filter((line) => line.startsWith('{"level"'))
      .map((line) => JSON.parse(line) as LogLine)
      .filter(({ msg, term = 0 }) => msg === "became leader" && term >= sinceTerm)
      .map(({ term }) => `node ${id} leads term ${term}`),
  );
}

const healthOf = async (id: number) =>
  (await webUi.nodes()).find((node) => node.id === String(id))?.health;

test("an attached web UI discovers all nodes from one address and reports the same leaders as their logs while two nodes restart", async () => {
  expect((await webUi.nodes()).map(({ id }) => id).toSorted()).toEqual(["1", "2", "3"]);
  const first = await cluster.leader();
  const { term } = await webUi.leader();
  const pid = first.process?.pid;
  await expect(webUi.call("CrashNode", { nodeId: first.id })).rejects.toThrow(`kill -KILL ${pid}`);
  await expect(webUi.call("StartOver")).rejects.toThrow("the nodes are attached");

  const rest = cluster.members.filter(({ id }) => id !== first.id).map(({ id }) => id);
  await webUi.call("Partition", { groups: [{ nodeIds: [first.id] }, { nodeIds: rest }] });
  const second = await cluster.electLeader([first.id]);
  await webUi.leader([String(first.id)]);
  await webUi.call("Heal");

  const other = cluster.members.find((member) => member !== first && member !== second)!;
  await cluster.kill(first.id);
  await stopChildProcess(other.process!);
  other.process = null;
  await eventually("one node is reported as crashed and the other as stopped", async () => {
    const healths = [await healthOf(first.id), await healthOf(other.id)];
    return String(healths) === "HEALTH_CRASHED,HEALTH_STOPPED";
  });
  for (const { id } of [first, other]) {
    cluster.start(id);
    collectLog(id);
  }
  await cluster.electLeader();
  await webUi.leader();
  await webUi.put("fruit", "pear");

  const expected = leadersByLogs(Number(term));
  expect(expected.length).toBeGreaterThan(1);
  const recordedLeaders = async (): Promise<string[]> =>
    (await webUi.recorded()).flatMap(({ nodeId, body }) => {
      const state = body.kind === "node-view" ? body.view : body;
      const leads = "role" in state && state.role === "leader";
      return leads ? [`node ${nodeId} leads term ${state.term}`] : [];
    });
  await expect.poll(async () => new Set(await recordedLeaders())).toEqual(new Set(expected));
  const observations = await webUi.recorded();
  const receivedBeforeSent = observations.filter(
    ({ body, timeUs }) => "sentAtUs" in body && body.sentAtUs > timeUs,
  );
  expect(receivedBeforeSent).toEqual([]);
});

test("an attached web UI with the token discovers a new member and crashes, restarts and pauses it through its agent", async () => {
  const [port, agentPort] = await freePorts(2);
  const address = `127.0.0.1:${port}`;
  const file = join(directory, "node4.yaml");
  const peers = cluster.members.map(({ id, address: at }) => ({ id, address: at }));
  const node = { cluster: "test", id: 4, listen: address, dataDir: join(directory, "node-4") };
  writeFileSync(file, stringify({ ...node, join: true, peers, tls, timing: STABLE_TIMING }));
  const { certFile, keyFile } = certificate;
  const listen = ["--listen", `127.0.0.1:${agentPort}`, "--token-file", tokenFile];
  const args = [agent, file, ...listen, "--cert", certFile, "--key", keyFile];
  agentRunning = startChildProcess(process.execPath, args);
  const request = { peerURLs: [`https://${address}`], isLearner: true };
  await callUnary(cluster.member(1).client, Cluster.method.memberAdd, request);

  const isRunning = async () => (await healthOf(4)) === "HEALTH_RUNNING";
  await eventually("node 4 is discovered", isRunning);
  await expect(webUi.call("Freeze")).rejects.toThrow(`attach.control: true in ${file}`);
  await webUi.call("CrashNode", { nodeId: 4 });
  await eventually("node 4 is down", async () => !(await isRunning()));
  await webUi.call("RestartNode", { nodeId: 4 });
  await eventually("node 4 has restarted", isRunning);
  await webUi.call("PauseNode", { nodeId: 4 });
  expect(await healthOf(4)).toBe("HEALTH_PAUSED");
  await webUi.call("ResumeNode", { nodeId: 4 });
  await eventually("node 4 has resumed", isRunning);
});

test("with --user the web UI observes and writes while auth is enabled, and logs in again when its token is invalidated", async () => {
  const single = await startCluster(1);
  onTestFinished(() => single.close());
  const { client, address } = await single.leader();
  const root = { name: "root", password: "secret" };
  const { userAdd, userGrantRole, authEnable, authenticate, userChangePassword } = Auth.method;
  await callUnary(client, userAdd, root);
  await callUnary(client, userGrantRole, { user: "root", role: "root" });
  await callUnary(client, authEnable, {});

  const env = { ...process.env, ETCDCTL_PASSWORD: root.password };
  const args = [...attach, address, "--port", "0", "--user", "root"];
  const asRoot = await playgroundOf(startChildProcess(process.execPath, args, undefined, env));
  onTestFinished(() => asRoot.close());
  await asRoot.leader();
  await asRoot.put("fruit", "pear");
  expect((await fetch(new URL("/", asRoot.url))).status).toBe(403);

  // Setting a password invalidates the user's tokens, even if the password is unchanged.
  const metadata = new Metadata();
  metadata.set("token", (await callUnary(client, authenticate, root)).token);
  await callUnary(client, userChangePassword, root, { metadata });
  expect(await asRoot.get("fruit")).toBe("pear");
});
