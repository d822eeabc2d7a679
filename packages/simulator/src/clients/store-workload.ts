/**
 * A client that uses the whole key-value API on keys of its own: nested transactions, every kind of
 * comparison, sorted and filtered ranges, previous values and leases. The store model checks the
 * result that each node computes, so the client does not wait for responses.
 */
import { DEFAULT_LIMITS, encodeCommand, runToCompletion, validate } from "@raftarium/kv";
import { COMPARE_RESULTS, SORT_ORDERS, SORT_TARGETS } from "@raftarium/kv";
import type { Compare, KeyCommand, KeyValue, KvMachine, KvResult } from "@raftarium/kv";
import type { Operation, PutRequest, RangeRequest, TxnRequest } from "@raftarium/kv";
import type { Rng } from "../base/rng.ts";
import { encodeAscii } from "../base/text.ts";
import { leaderOf } from "../environment/fleet.ts";
import type { RunContext } from "./run-context.ts";

/**
 * This workload's keys, which sort between the lock workload's and the key-value workload's keys.
 */
const KEYS = ["d", "d\0", "da", "daa", "db", "db\xff", "dc", "d\xff"].map(encodeAscii);
const KEYS_END = encodeAscii("e");
const VALUES = ["", "a", "ab", "b", "\xc8"].map(encodeAscii);
const LEASE_IDS = [5n, -5n, 2n ** 60n + 1n];
/** A lease TTL in seconds, long enough that no lease expires during a run. */
const TTL = 100_000;
const NESTING_MAX = 2;
/** The number of keys that one bulk write creates. A few such writes outgrow an index page. */
const BULK_KEYS = 120;

/** Starts the client and returns a function that stops it. */
export function startStoreWorkload(run: RunContext): () => void {
  const { timeline, rng, fleet, swarm, responseChecker } = run;
  let stopped = swarm.storeCommandUs === 0;
  let bulkWritesLeft = swarm.bulkWrites;

  function act(): void {
    if (stopped) return;
    timeline.after(1 + rng.tail(swarm.storeCommandUs), act);
    const sampler = new RequestSampler(rng, responseChecker.revision());
    const { nodeId, health, isImpostor, running } = rng.pick(fleet.all);
    if (running !== null && health === "running" && !isImpostor) {
      const [range, inSteps] = [sampler.range(), rng.happens(0.5)];
      const read = (): KvResult =>
        inSteps ? rangeInSteps(running.kv, range) : running.kv.range(range);
      fleet.find(nodeId)!.inside(() => {
        responseChecker.checkRange(nodeId, running.machine.appliedIndex, range, read);
      });
    }
    const leader = leaderOf(fleet);
    if (leader === null) return;
    const isBulk = bulkWritesLeft > 0 && rng.happens(0.3);
    if (isBulk) bulkWritesLeft -= 1;
    const command = isBulk ? sampler.bulkWrite() : sampler.command();
    if (validate(command, DEFAULT_LIMITS) !== null) return;
    responseChecker.expectStoreCommand(command);
    leader.inside(({ node }) => node.propose(encodeCommand(command), () => undefined));
  }

  if (!stopped) timeline.after(1, act);
  return () => {
    stopped = true;
  };
}

function rangeInSteps(kv: KvMachine, request: RangeRequest): KvResult {
  const kvs: KeyValue[] = [];
  const result = runToCompletion(kv.rangeInSteps(request, (pair) => void kvs.push(pair)));
  return result.ok ? { ok: true, response: { ...result.response, kvs } } : result;
}

class RequestSampler {
  readonly #rng: Rng;
  readonly #revision: number;

  constructor(rng: Rng, revision: number) {
    this.#rng = rng;
    this.#revision = revision;
  }

  command(): KeyCommand {
    const rng = this.#rng;
    const dice = rng.integer(0, 19);
    if (dice < 3) return { kind: "lease-grant", id: rng.pick(LEASE_IDS), ttl: TTL };
    if (dice < 5) return { kind: "lease-revoke", id: rng.pick(LEASE_IDS) };
    if (dice < 10) return this.#put();
    return dice < 11 ? this.#delete() : this.#txn(0);
  }

  bulkWrite(): TxnRequest {
    const first = this.#rng.integer(0, 9);
    const success = Array.from({ length: BULK_KEYS }, (_, at): Operation => {
      const key = encodeAscii(`db${(at * 37) % BULK_KEYS}.${first}`);
      return { kind: "put", key, value: this.#rng.pick(VALUES) };
    });
    return { kind: "txn", compare: [], success, failure: [] };
  }

  range(): RangeRequest {
    const rng = this.#rng;
    const sometimes = (): number => (rng.happens(0.12) ? this.#recentRevision() : 0);
    return {
      kind: "range",
      ...this.#keyRange(0.75),
      limit: rng.pick([0, 0, 1, 2, 3]),
      revision: rng.happens(0.3) ? this.#recentRevision() : 0,
      sortOrder: rng.pick(SORT_ORDERS),
      sortTarget: rng.pick(SORT_TARGETS),
      keysOnly: rng.happens(0.1),
      countOnly: rng.happens(0.1),
      minModRevision: sometimes(),
      maxModRevision: sometimes(),
      minCreateRevision: sometimes(),
      maxCreateRevision: sometimes(),
    };
  }

  #recentRevision(): number {
    return Math.max(1, this.#revision + 1 - this.#rng.integer(0, this.#rng.pick([2, 10])));
  }

  #keyRange(rangeShare: number): { key: Uint8Array; rangeEnd?: Uint8Array } {
    const rng = this.#rng;
    if (!rng.happens(rangeShare)) return { key: rng.pick(KEYS) };
    if (rng.happens(0.5)) return { key: KEYS[0]!, rangeEnd: KEYS_END };
    return { key: rng.pick(KEYS), rangeEnd: rng.pick([...KEYS, KEYS_END]) };
  }

  #put(): PutRequest {
    const rng = this.#rng;
    const [ignoreValue, ignoreLease] = [rng.happens(0.1), rng.happens(0.1)];
    return {
      kind: "put",
      key: rng.pick(KEYS),
      value: ignoreValue ? VALUES[0]! : rng.pick(VALUES),
      prevKv: rng.happens(0.6),
      ignoreValue,
      ignoreLease,
      lease: !ignoreLease && rng.happens(0.3) ? rng.pick(LEASE_IDS) : 0n,
    };
  }

  #delete(): Extract<Operation, { kind: "delete-range" }> {
    return { kind: "delete-range", ...this.#keyRange(0.3), prevKv: this.#rng.happens(0.6) };
  }

  #compare(): Compare {
    const rng = this.#rng;
    const compare = { ...this.#keyRange(0.2), result: rng.pick(COMPARE_RESULTS) };
    const target = rng.pick(["version", "create", "mod", "value", "lease"] as const);
    if (target === "value") return { ...compare, target, operand: rng.pick(VALUES) };
    if (target === "lease") return { ...compare, target, operand: rng.pick([0n, ...LEASE_IDS]) };
    const isSmall = target === "version" || rng.happens(0.2);
    return { ...compare, target, operand: isSmall ? rng.integer(0, 3) : this.#recentRevision() };
  }

  #txn(depth: number): TxnRequest {
    const rng = this.#rng;
    const operation = (): Operation => {
      const dice = rng.integer(0, depth < NESTING_MAX ? 9 : 8);
      if (dice < 4) return this.#put();
      if (dice < 8) return this.range();
      return dice < 9 ? this.#delete() : this.#txn(depth + 1);
    };
    const some = <Item>(countMax: number, sample: () => Item): Item[] =>
      Array.from({ length: rng.integer(0, countMax) }, sample);
    const compare = some(2, () => this.#compare());
    return { kind: "txn", compare, success: some(3, operation), failure: some(3, operation) };
  }
}
