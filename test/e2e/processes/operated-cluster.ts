/**
 * A cluster of real nodes that a test runs as an operator would: by writing configuration files,
 * copying data directories and typing commands. Clients write to it all the time.
 */
import { randomBytes } from "node:crypto";
import { cpSync, mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { stringify } from "yaml";
import { bundledCommand } from "./bundled-command.ts";
import { nodeProgram } from "./cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import { eventually, startChildProcess, retryOn, type RunningProcess } from "./spawn.ts";
import { Writers, type WriterStore } from "./writers.ts";

export type PeerAddresses = Readonly<Record<number, string>>;

export interface NodeConfigFile {
  readonly id: number;
  readonly address: string;
  /** The name of the data directory, and of the configuration file. */
  readonly name: string;
  readonly peers: PeerAddresses;
  readonly join?: boolean;
}

/**
 * Small limits, so that a snapshot takes several chunks and the log after it takes several appends.
 */
const LIMITS = {
  snapshotEntries: 100,
  trailingEntries: 10,
  snapshotChunkBytes: 64 * 1024,
  bytesPerAppendMax: 64 * 1024,
  entriesPerAppendMax: 4,
};
const LARGE_VALUE = randomBytes(50_000).toString("hex");
const LARGE_VALUE_COUNT = 20;
/** The errors of a node that is starting or has no leader. The codes are gRPC's. */
const UNAVAILABLE = /"code": ?(4|14)\b|fetch failed|TimeoutError/;
/** The errors after which the guides tell an operator to repeat a command. */
const TEMPORARY = new RegExp(
  [
    UNAVAILABLE.source,
    "unavailable|deadline exceeded|no leader|not leader",
    "not enough started members|in sync with leader",
  ].join("|"),
);
/** The errors of a node whose log lacks the previous change, or has an uncommitted attempt at this one. */
const OTHER_MEMBERSHIP = /member not found|URLs already exists|can only promote a learner/;

async function post<Result>(address: string, path: string, body: object): Promise<Result> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(5000) };
  const response = await fetch(`http://${address}/v3/${path}`, request);
  if (!response.ok) throw new Error(`${path} at ${address}: ${await response.text()}`);
  return (await response.json()) as Result;
}

export class OperatedCluster implements WriterStore {
  readonly folder = mkdtempSync(join(tmpdir(), "raftarium-procedures-"));
  readonly #running = new Map<
    string,
    { readonly file: NodeConfigFile; readonly process: RunningProcess }
  >();
  readonly #command = bundledCommand();
  #requestCount = 0;

  constructor() {
    onTestFinished(() => this.stop(...this.#running.keys()));
  }

  /** Bootstraps a cluster of `node-1` to `node-3`, and writes until every node has a snapshot. */
  static async found(): Promise<{
    cluster: OperatedCluster;
    peers: PeerAddresses;
    writers: Writers;
  }> {
    const cluster = new OperatedCluster();
    const peers = await unusedPeerAddresses(1, 2, 3);
    for (const id of [1, 2, 3]) {
      await cluster.start({ id, address: peers[id]!, name: `node-${id}`, peers });
    }
    for (let at = 0; at < LARGE_VALUE_COUNT; at += 1) {
      await retryOn(UNAVAILABLE, "a large put", () =>
        cluster.put(`large-${at}`, LARGE_VALUE).then(() => true),
      );
    }
    const writers = cluster.startWriters("load");
    await writers.waitForWrites(LIMITS.snapshotEntries);
    const hasSnapshot = (id: number): boolean =>
      readdirSync(join(cluster.folder, `node-${id}`)).some((name) => /^snapshot-\d+$/.test(name));
    await eventually("a snapshot on every node", () => [1, 2, 3].every(hasSnapshot));
    return { cluster, peers, writers };
  }

  startWriters(prefix: string): Writers {
    const writers = new Writers(this, prefix, 2);
    onTestFinished(() => writers.stop());
    return writers;
  }

  /** Writes a configuration file and returns its path. */
  configure({ id, address, name, peers, join: joins = false }: NodeConfigFile): string {
    const path = join(this.folder, `${name}.yaml`);
    const listed = Object.entries(peers).map(([peer, at]) => ({ id: Number(peer), address: at }));
    const dataDir = join(this.folder, name);
    const settings = { cluster: "test", id, listen: address, dataDir, join: joins, limits: LIMITS };
    writeFileSync(path, stringify({ ...settings, bootstrap: !joins, peers: listed }));
    return path;
  }

  async start(file: NodeConfigFile): Promise<RunningProcess> {
    const started = startChildProcess(process.execPath, [
      await nodeProgram(),
      "--config",
      this.configure(file),
    ]);
    this.#running.set(file.name, { file, process: started });
    return started;
  }

  async stop(...names: string[]): Promise<void> {
    const stopping = names.map((name) => this.#running.get(name)!.process);
    for (const name of names) this.#running.delete(name);
    for (const { child } of stopping) child.kill("SIGKILL");
    await Promise.all(stopping.map(({ ended }) => ended));
  }

  copyDirectory(from: string, to: string): void {
    cpSync(join(this.folder, from), join(this.folder, to), { recursive: true });
  }

  /** Runs the `raftarium` command, and rejects with its output unless it succeeds. */
  async raftarium(...args: string[]): Promise<string> {
    const command = startChildProcess(
      process.execPath,
      [await this.#command, ...args],
      this.folder,
    );
    if ((await command.ended) !== 0) throw new Error(command.output());
    return command.output();
  }

  /** Runs a client command until it has no temporary error. */
  async client(...args: string[]): Promise<void> {
    const endpoints = [...this.#running.values()].map(({ file }) => file.address).join();
    const command = ["client", "--endpoints", endpoints, ...args];
    await retryOn(TEMPORARY, args.join(" "), () => this.raftarium(...command).then(() => true));
  }

  /** Adds a learner with an empty data directory, starts it and promotes it. */
  async addVoter(id: number, address: string, contact: PeerAddresses): Promise<void> {
    const request = { peerURLs: [`http://${address}`], isLearner: true };
    await this.change("add", request, (members) => id in members);
    await this.start({ id, address, name: `node-${id}`, peers: contact, join: true });
    await this.change("promote", { ID: id }, (members) => members[id] === address);
  }

  /**
   * Repeats a membership request until the member list reflects it, because its outcome may be
   * unknown.
   */
  async change(
    method: string,
    body: object,
    isDone: (members: PeerAddresses) => boolean,
  ): Promise<void> {
    await retryOn(TEMPORARY, `member ${method} ${JSON.stringify(body)}`, async () => {
      await post(this.#nextAddress(), `cluster/member/${method}`, body).catch((error) => {
        if (!OTHER_MEMBERSHIP.test(String(error))) throw error;
      });
      return isDone(await this.members());
    });
  }

  /** Returns the address of each member. A learner's is prefixed with `learner`. */
  async members(): Promise<PeerAddresses> {
    type List = { members: { ID: string; peerURLs: string[]; isLearner?: boolean }[] };
    const { members } = await post<List>(this.#nextAddress(), "cluster/member/list", {
      linearizable: true,
    });
    const entries = members.map(({ ID, peerURLs, isLearner = false }) => {
      const address = peerURLs.join().replaceAll("http://", "");
      return [ID, isLearner ? `learner ${address}` : address] as const;
    });
    return Object.fromEntries(entries);
  }

  /** Waits until the members are as expected, and each of them commits a write and has all data. */
  async expectServing(expected: PeerAddresses): Promise<void> {
    await expect.poll(() => this.members().catch(String)).toEqual(expected);
    for (const address of Object.values(expected)) {
      await retryOn(UNAVAILABLE, `a put through ${address}`, () =>
        post(address, "kv/put", { key: btoa("up"), value: btoa(address) }),
      );
      const key = btoa(`large-${LARGE_VALUE_COUNT - 1}`);
      const { kvs } = await retryOn(UNAVAILABLE, `a get through ${address}`, () =>
        post<{ kvs: { value: string }[] }>(address, "kv/range", { key }),
      );
      expect(atob(kvs[0]!.value)).toBe(LARGE_VALUE);
    }
  }

  async put(key: string, value: string): Promise<void> {
    await post(this.#nextAddress(), "kv/put", { key: btoa(key), value: btoa(value) });
  }

  async get(key: string): Promise<string | null> {
    const { kvs } = await retryOn(UNAVAILABLE, `a get of ${key}`, () =>
      post<{ kvs?: { value: string }[] }>(this.#nextAddress(), "kv/range", { key: btoa(key) }),
    );
    return kvs === undefined ? null : atob(kvs[0]!.value);
  }

  #nextAddress(): string {
    this.#requestCount += 1;
    const running = [...this.#running.values()];
    const node = running[this.#requestCount % running.length];
    if (node === undefined) throw new Error("expected a running node, found none");
    return node.file.address;
  }
}

/** Returns an unused address for each id. */
export async function unusedPeerAddresses(...ids: number[]): Promise<PeerAddresses> {
  const ports = await freePorts(ids.length);
  return Object.fromEntries(ids.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
}
