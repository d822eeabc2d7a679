/**
 * Measures the longest event loop stall for each kind of request on a large store, and whether the
 * leader changes. Stall times come from the nodes' metrics.
 */
import { Client, credentials } from "@grpc/grpc-js";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { DescMethodUnary, MessageInitShape, DescMessage } from "@bufbuild/protobuf";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import {
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
} from "@raftarium/protocol/etcd";
import { callForBytes, callUnary } from "@raftarium/grpc";
import { startCluster, type Member, type TestCluster } from "../../test/e2e/processes/cluster.ts";
import { freePorts } from "@raftarium/supervisor";
import { retryOn, CONNECTION_FAILED, NOT_SERVING } from "../../test/e2e/processes/spawn.ts";
import { PUTS_PER_TXN, VALUE_BYTES, fill } from "./fill.ts";
import { appliedIndex } from "./node-stats.ts";
import { scrapeWithNewStalls } from "./scrape.ts";

const CALL_TIMEOUT_MS = 300_000;
const POLL_INTERVAL_MS = 250;
const KEY = new TextEncoder().encode("k/");
const END = new TextEncoder().encode("k0");
const ALL = { key: KEY, rangeEnd: END };

/** The longest event loop stall on any node, in wall-clock time and in CPU time. */
interface Stall {
  readonly stallMs: number;
  readonly processorMs: number;
}

export interface StallResult extends Stall {
  readonly request: string;
  readonly seconds: number;
  readonly answerBytes: number;
  readonly leaderChanged: boolean;
  readonly error: string;
}

export async function measureStalls(
  directory: string,
  options: { readonly keys: number; readonly only: string },
  log: (line: string) => void,
): Promise<StallResult[]> {
  const ports = await freePorts(3);
  const cluster = await startCluster(
    3,
    (id) => ({
      log: { level: "warn" },
      timing: { requestTimeoutMs: CALL_TIMEOUT_MS },
      limits: { snapshotEntries: 2000, trailingEntries: 100 },
      metrics: { listen: `127.0.0.1:${ports[id - 1]}` },
    }),
    join(directory, "stalls"),
  );
  try {
    return await new StallBenchmark(cluster, ports, options, log).measureAll();
  } finally {
    await cluster.close();
  }
}

class StallBenchmark {
  readonly #cluster: TestCluster;
  readonly #ports: readonly number[];
  readonly #keys: number;
  readonly #only: string;
  readonly #log: (line: string) => void;
  readonly #figures: StallResult[] = [];
  #leader!: Member;
  #stolenMs = stolenMs();

  constructor(
    cluster: TestCluster,
    ports: readonly number[],
    { keys, only }: { readonly keys: number; readonly only: string },
    log: (line: string) => void,
  ) {
    this.#cluster = cluster;
    this.#ports = ports;
    this.#keys = keys;
    this.#only = only;
    this.#log = log;
  }

  async measureAll(): Promise<StallResult[]> {
    const range = (name: string, more: MessageInitShape<typeof KV.method.range.input> = {}) =>
      this.#measure(`range: ${name}`, () =>
        this.#responseSize(KV.method.range, { ...ALL, ...more }),
      );
    await this.#measure("fill", () => this.#fill(), true);
    const before = await this.#revision();
    await range("all");
    await range("all, of a follower", { serializable: true });
    await range("count only", { countOnly: true });
    await range("keys only", { keysOnly: true });
    await range("ten of all", { limit: 10n });
    await range("descending", { sortOrder: Order.DESCEND });
    await range("by value", { sortOrder: Order.ASCEND, sortTarget: Target.VALUE });
    await range("ten by revision", {
      limit: 10n,
      sortOrder: Order.DESCEND,
      sortTarget: Target.MOD,
    });
    const ranged = { request: { case: "requestRange" as const, value: ALL } };
    const put = {
      request: { case: "requestPut" as const, value: { key: KEY, value: new Uint8Array(1) } },
    };
    await this.#measure("txn: 4 ranges", () =>
      this.#responseSize(KV.method.txn, { success: [ranged, ranged, ranged, ranged] }),
    );
    await this.#measure("txn: put and range", () =>
      this.#responseSize(KV.method.txn, { success: [put, ranged] }),
    );
    await this.#measure("txn: compare all", () =>
      this.#responseSize(KV.method.txn, {
        compare: [{ ...ALL, result: 0, target: 0, targetUnion: { case: "version", value: 1n } }],
        success: [put],
      }),
    );
    await this.#measure("a follower restarts", () => this.#restart());
    await this.#measure("a follower catches up by a snapshot", () =>
      this.#restart(() => this.#fill()),
    );
    await this.#measure("delete all", () => this.#responseSize(KV.method.deleteRange, ALL), true);
    await this.#measure("range: all, before the delete", () =>
      this.#responseSize(KV.method.range, { ...ALL, revision: before }),
    );
    await this.#measure("a follower restarts, of deleted keys", () => this.#restart());
    await this.#measure(
      "compact",
      async () => {
        const revision = await this.#revision();
        const bytes = await this.#responseSize(KV.method.compact, { revision });
        await retryOn(
          NOT_SERVING,
          "compaction to free the deleted keys",
          async () => ((await this.#storeBytes()) < VALUE_BYTES * PUTS_PER_TXN ? true : undefined),
          CALL_TIMEOUT_MS,
        );
        return bytes;
      },
      true,
    );
    await this.#measure("fill again", () => this.#fill(), true);
    await this.#measure(
      "delete all, answer with them",
      () => this.#responseSize(KV.method.deleteRange, { ...ALL, prevKv: true }),
      true,
    );
    return this.#figures;
  }

  async #measure(request: string, act: () => Promise<number>, always = false): Promise<void> {
    if (!always && !request.includes(this.#only)) return;
    this.#leader = await this.#cluster.leader();
    const term = await this.#term();
    await this.#stall();
    const started = performance.now();
    const acting = act().then(
      (answerBytes) => ({ answerBytes, error: "" }),
      (caught: unknown) => ({ answerBytes: 0, error: String(caught) }),
    );
    let [stallMs, processorMs] = [0, 0];
    let ended: Awaited<typeof acting> | null;
    do {
      ended = await Promise.race([acting, setTimeout(POLL_INTERVAL_MS, null)]);
      const stall = await this.#stall();
      stallMs = Math.max(stallMs, stall.stallMs);
      processorMs = Math.max(processorMs, stall.processorMs);
    } while (ended === null);
    const { answerBytes, error } = ended;
    const seconds = (performance.now() - started) / 1000;
    await this.#cluster.leader();
    const leaderChanged = (await this.#term()) !== term;
    const figures = { request, seconds, stallMs, processorMs, answerBytes, leaderChanged, error };
    this.#figures.push(figures);
    this.#log(
      `${request.padEnd(40)} ${seconds.toFixed(1).padStart(6)} s  stall ${stallMs.toFixed(0).padStart(5)} ms ` +
        `(CPU ${processorMs.toFixed(0).padStart(5)} ms)  ${(answerBytes / 1e6).toFixed(0).padStart(4)} MB` +
        `${leaderChanged ? "  LEADER CHANGED" : ""}${error === "" ? "" : `  ${error}`}`,
    );
  }

  /**
   * Returns the longest event loop stall since the previous call. The hypervisor's steal time is
   * subtracted, because a node would otherwise count it as its own time.
   */
  async #stall(): Promise<Stall> {
    // The timeout is long because a follower may stay down for as long as it takes to write all
    // keys.
    const stalls = await Promise.all(
      this.#ports.map((port) =>
        retryOn(CONNECTION_FAILED, "metrics", () => stallAt(port), CALL_TIMEOUT_MS),
      ),
    );
    const before = this.#stolenMs;
    this.#stolenMs = stolenMs();
    const stealMs = Math.max(0, ...this.#stolenMs.map((ms, at) => ms - before[at]!));
    const most = (at: 0 | 1): number => Math.max(0, ...stalls.map((each) => each[at] - stealMs));
    return { stallMs: most(0), processorMs: most(1) };
  }

  async #term(): Promise<bigint> {
    return (await callUnary(this.#leader.client, Maintenance.method.status, {})).raftTerm;
  }

  /** Returns the size of all keys, including their MVCC history. */
  async #storeBytes(): Promise<number> {
    return Number(
      (await callUnary(this.#leader.client, Maintenance.method.status, {})).dbSizeInUse,
    );
  }

  async #revision(): Promise<bigint> {
    const { header } = await callUnary(this.#leader.client, KV.method.range, { key: KEY });
    return header?.revision ?? 0n;
  }

  /**
   * Sends a request to the leader and returns the size of the response in bytes, without decoding
   * it.
   */
  #responseSize<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
  ): Promise<number> {
    const client = new Client(this.#leader.address, credentials.createInsecure(), {
      "grpc.max_receive_message_length": -1,
      "grpc.use_local_subchannel_pool": 1,
    });
    return callForBytes(client, method, request, { deadline: Date.now() + CALL_TIMEOUT_MS })
      .then(({ length }) => length)
      .finally(() => client.close());
  }

  async #fill(): Promise<number> {
    await fill(this.#leader.client, this.#keys, (at) => `k/${String(at).padStart(8, "0")}`);
    return 0;
  }

  /** Kills a follower, runs `meanwhile`, restarts the follower and waits until it has caught up. */
  async #restart(meanwhile?: () => Promise<number>): Promise<number> {
    const follower = this.#cluster.members.find((member) => member !== this.#leader)!;
    await this.#cluster.kill(follower.id);
    await meanwhile?.();
    const index = await appliedIndex(this.#leader.client);
    this.#cluster.start(follower.id);
    await retryOn(
      NOT_SERVING,
      "the follower to catch up",
      async () => ((await appliedIndex(follower.client)) >= index ? true : undefined),
      CALL_TIMEOUT_MS,
    );
    return 0;
  }
}

/** Reads a node's longest stall from its metrics port, as wall-clock and CPU milliseconds. */
async function stallAt(port: number): Promise<readonly [number, number]> {
  const text = await scrapeWithNewStalls(`127.0.0.1:${port}`);
  const read = (name: string): number =>
    1000 * Number(new RegExp(`^raftarium_${name} (.+)$`, "m").exec(text)?.[1]);
  return [read("stall_seconds"), read("stall_processor_seconds")];
}

/**
 * Returns the steal time of each CPU in milliseconds. /proc/stat counts it in ticks of 10 ms; see
 * proc_stat(5).
 */
function stolenMs(): number[] {
  if (process.platform !== "linux") return [];
  const lines = readFileSync("/proc/stat", "utf8").matchAll(/^cpu\d+(?: \d+){7} (\d+)/gm);
  return Array.from(lines, ([, ticks]) => 10 * Number(ticks));
}
