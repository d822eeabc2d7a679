/** Tests which files a pod deletes when it joins a cluster. */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Server } from "@grpc/grpc-js";
import { checkKills, type FileCall } from "@raftarium/disk/testing";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer } from "@raftarium/grpc/testing/servers";
import { Cluster } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { validateConfig } from "../config/load.ts";
import { loadFounders } from "../data-dir/founders.ts";
import { openDataDirectory } from "../data-dir/open.ts";
import { identifyProcess } from "../data-dir/process-identity.ts";
import { writeMachineRecord } from "../data-dir/state-machine-record.ts";
import { writePodMembership } from "./pod.ts";
import { resolvePodSettings } from "./startup.ts";

/** Prepares a pod whose volume has a user's directory, and a peer that adds it as member 4. */
async function createPod(stateMachine = "kv") {
  const server = new Server();
  addService(server, Cluster, {
    memberList: (_call, done) => done(null, {}),
    memberAdd: (_call, done) => done(null, { member: { ID: 4n } }),
    memberRemove: vi.fn(),
    memberUpdate: vi.fn(),
    memberPromote: vi.fn(),
  });
  vi.stubEnv("HOSTNAME", "db-1");
  onTestFinished(() => {
    server.forceShutdown();
    vi.unstubAllEnvs();
  });
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-volume-"));
  for (const name of ["backups", "lost+found"]) mkdirSync(join(dataDir, name));
  const peers = [
    { id: 1, address: await bindGrpcServer(server) },
    { id: 2, address: "db-1.db:7101" },
  ];
  const file = { cluster: "db", id: 2, listen: "127.0.0.1:7101", dataDir, peers, bootstrap: true };
  const { config: base } = validateConfig(file, "node.yaml");
  const log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };
  return {
    dataDir,
    async runAsFounder(term: number, root = dataDir): Promise<void> {
      const config = { ...base, dataDir: root };
      const data = await openDataDirectory(config, log, null);
      loadFounders(config, data.storage.recovered);
      identifyProcess(config, data.storage.recovered);
      writeMachineRecord(root, "kv");
      const hardState = { term, votedFor: null, commitIndex: 0 };
      await new Promise<void>((resolve) =>
        data.storage.persist({ hardState, entries: [], sync: true }, resolve),
      );
      await data.close();
    },
    /** Returns the names that remain in the volume. */
    async join(root = dataDir): Promise<string[]> {
      const config = { ...base, dataDir: root };
      expect(
        (await resolvePodSettings({ ...config, stateMachine, bootstrap: false }, log)).id,
      ).toBe(4);
      return readdirSync(root).toSorted();
    },
  };
}

test("a first join keeps the user's files", async () => {
  const pod = await createPod();
  writeFileSync(join(pod.dataDir, "addresses"), "mine");
  await expect(pod.join()).rejects.toThrow("found addresses; move those away");
  renameSync(join(pod.dataDir, "addresses"), join(pod.dataDir, "addresses.txt"));
  expect(await pod.join()).toEqual(["addresses.txt", "backups", "lost+found", "member.json"]);
});

test.each([false, true])(
  "a founder with a blank log deletes only its own files (id given up: %s)",
  async (hasGivenUpId) => {
    const pod = await createPod();
    await pod.runAsFounder(0);
    if (hasGivenUpId) writePodMembership(pod.dataDir, { id: null });
    expect(await pod.join()).toEqual(["backups", "lost+found", "member.json"]);
  },
);

test("a rejoin deletes only the node's own files", async () => {
  const pod = await createPod();
  await pod.runAsFounder(1);
  writePodMembership(pod.dataDir, { id: null });
  expect(await pod.join()).toEqual(["backups", "lost+found", "member.json"]);
});

test("a rejoin moves aside the files that may be a custom state machine's, and leaves earlier ones", async () => {
  const pod = await createPod("machine.ts");
  await pod.runAsFounder(1);
  mkdirSync(join(pod.dataDir, "aside-earlier"));
  writePodMembership(pod.dataDir, { id: null });
  const [aside = "", ...others] = (await pod.join()).filter((name) => name !== "aside-earlier");
  expect(others).toEqual(["lost+found", "member.json"]);
  expect(readdirSync(join(pod.dataDir, aside))).toEqual(["backups"]);
});

test.for([
  ["a first join", 0],
  ["a rejoin", 1],
] as const)(
  "%s that is killed while it deletes files is completed by the next start",
  async ([, term], { skip }) => {
    skip(process.platform === "win32", "the recording of a directory needs inodes");
    const pod = await createPod();
    const scenario = {
      async prepare(root: string) {
        await pod.runAsFounder(term, root);
        if (term > 0) writePodMembership(root, { id: null });
      },
      run: async (root: string) => void (await pod.join(root)),
      verify: async (root: string) => expect(await pod.join(root)).toEqual(["member.json"]),
    };
    const isDeletion = ({ name }: FileCall): boolean => name === "rm";
    expect(await checkKills(scenario, isDeletion)).toBeGreaterThan(5);
  },
);
