/**
 * Tests automatic membership changes of nodes that run as StatefulSet pods, against a mock
 * Kubernetes API server.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Outcome } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { stringify } from "yaml";
import { expect, onTestFinished } from "vitest";
import { nodeProgram } from "./cluster.ts";
import { mountTest } from "./mounts.ts";
import { freePorts } from "@raftarium/supervisor";
import { eventually, retryOn, startChildProcess, type RunningProcess } from "./spawn.ts";

const SERVICE_ACCOUNT_PATH = "/run/secrets/kubernetes.io/serviceaccount";

/**
 * A shell script that gives a process a pod's /etc/hosts and service account, inside a private
 * mount namespace.
 */
const POD_SCRIPT = `
  mount --bind "$0/hosts" /etc/hosts
  mount -t tmpfs none /run
  mkdir -p ${SERVICE_ACCOUNT_PATH}
  cp -R "$0/account/." ${SERVICE_ACCOUNT_PATH}
  exec "$@"`;

/** The failures of a call while pods start, exit or elect a leader. */
const NO_LEADER = /unavailable|deadline exceeded|canceled|aborted|NGHTTP2|not leader/;

function valueOf<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new Error(`${result.code}: ${result.message}`);
  return result.value;
}

/** Creates a mock StatefulSet whose pods the test starts and stops. */
async function openStatefulSet() {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-pods-"));
  const program = await nodeProgram();
  const account = join(directory, "account");
  mkdirSync(account);
  const authority = createAuthority(directory);
  const { certFile, keyFile } = authority.node("api-server");
  writeFileSync(join(account, "ca.crt"), readFileSync(authority.file));
  writeFileSync(join(account, "token"), "of-this-pod");
  writeFileSync(join(account, "namespace"), "default");
  const set = { spec: { replicas: 3 } };
  const files = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server = createServer(files, (_, response) => void response.end(JSON.stringify(set)));
  const apiPort = await listenOnLoopback(server);
  const [port = 0] = await freePorts(1);

  const hostOf = (ordinal: number): string => `127.0.0.${ordinal + 1}`;
  const names = [0, 1, 2, 3].map((ordinal) => `${hostOf(ordinal)} pod-${ordinal}.pod`);
  writeFileSync(join(directory, "hosts"), `127.0.0.1 localhost\n${names.join("\n")}\n`);
  const peers = [0, 1, 2].map((ordinal) => {
    return { id: ordinal + 1, address: `pod-${ordinal}.pod:${port}` };
  });
  const pods = new Map<number, RunningProcess>();
  const { client, close } = connectNodes([0, 1, 2, 3].map((each) => `${hostOf(each)}:${port}`));

  const start = (ordinal: number): void => {
    const name = `pod-${ordinal}`;
    const config = join(directory, `${name}.yaml`);
    const listen = `${hostOf(ordinal)}:${port}`;
    writeFileSync(
      config,
      stringify({
        cluster: "pods",
        listen,
        dataDir: join(directory, name),
        peers,
        bootstrap: true,
      }),
    );
    const node = [process.execPath, program, "--kubernetes", "--config", config];
    const args = ["--mount", "sh", "-ec", POD_SCRIPT, directory, ...node];
    const env = {
      ...process.env,
      HOSTNAME: name,
      KUBERNETES_SERVICE_HOST: "127.0.0.1",
      KUBERNETES_SERVICE_PORT: String(apiPort),
    };
    const running = startChildProcess("unshare", args, directory, env);
    pods.set(ordinal, running);
    // Restart a container that exits with an error, as Kubernetes does.
    void running.ended.then(
      (code) => code === 1 && pods.get(ordinal) === running && start(ordinal),
    );
  };
  const stop = async (ordinal: number, signal: NodeJS.Signals = "SIGTERM"): Promise<void> => {
    const running = pods.get(ordinal);
    pods.delete(ordinal);
    running?.child.kill(signal);
    await running?.ended;
  };
  onTestFinished(async () => {
    close();
    await Promise.all([...pods.keys()].map((ordinal) => stop(ordinal, "SIGKILL")));
    server.close();
  });
  return {
    start,
    stop,
    scale: (replicas: number) => void (set.spec.replicas = replicas),
    lead: (id: bigint) =>
      retryOn(NO_LEADER, `node ${id} to lead`, async () => {
        valueOf(await client.moveLeader(id));
        return true;
      }),
    /**
     * Waits until the members are exactly the given ids, such as `1 4`, and all of them are voters.
     */
    voters: (expected: string) =>
      retryOn(NO_LEADER, `the voters ${expected}`, async () => {
        const { members } = valueOf(await client.memberList({ linearizable: true }));
        return (
          members.map(({ ID, isLearner }) => `${ID}${isLearner ? "?" : ""}`).join(" ") === expected
        );
      }),
  };
}

mountTest(
  "a pod is removed from the cluster when the StatefulSet scales down, but not when the pod restarts",
  async () => {
    const set = await openStatefulSet();
    for (const ordinal of [0, 1, 2]) set.start(ordinal);
    await set.voters("1 2 3");

    set.scale(4);
    set.start(3);
    await set.voters("1 2 3 4");
    await set.stop(3);
    await set.voters("1 2 3 4");

    // One pod is down and must be removed first. Otherwise the last pod to leave would have no
    // quorum to commit its own removal.
    await set.lead(2n);
    set.scale(1);
    await set.stop(2);
    await set.stop(1);
    await set.voters("1");

    // Scale up again with the old volumes still in place.
    set.scale(3);
    set.start(1);
    await set.voters("1 5");
    set.start(2);
    await set.voters("1 5 6");

    // A killed pod has no time to remove itself from the cluster.
    await set.stop(2, "SIGKILL");
    set.scale(2);
    await set.voters("1 5");

    set.scale(0);
    await Promise.all([0, 1].map((ordinal) => set.stop(ordinal)));
    set.scale(2);
    for (const ordinal of [0, 1]) set.start(ordinal);
    await set.voters("1 5");
  },
);

mountTest("a container exits on SIGTERM while its node is waiting to join", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-container-"));
  const config = join(directory, "pod.yaml");
  const [port = 0] = await freePorts(1);
  writeFileSync(join(directory, "hosts"), "127.0.0.1 localhost pod-0.pod pod-3.pod\n");
  mkdirSync(join(directory, "account"));
  const peers = [{ id: 1, address: `pod-0.pod:${port}` }];
  const listen = `127.0.0.1:${port}`;
  writeFileSync(
    config,
    stringify({ cluster: "pods", listen, dataDir: join(directory, "d"), peers }),
  );
  const node = [await nodeProgram(), "--kubernetes", "--config", config];
  const pod = ["sh", "-ec", POD_SCRIPT, directory, process.execPath, ...node];
  const unshareArgs = ["--mount", "--pid", "--fork", "--kill-child", ...pod];
  const running = startChildProcess("unshare", unshareArgs, directory, {
    ...process.env,
    HOSTNAME: "pod-3",
  });
  onTestFinished(() => void running.child.kill("SIGKILL"));
  await eventually("the node is waiting to join", () => /waiting to join/.exec(running.output()));
  const first = execFileSync("pgrep", ["-P", String(running.pid)], { encoding: "utf8" });
  process.kill(Number(first), "SIGTERM");
  expect(await running.ended).toBe(0);
});
