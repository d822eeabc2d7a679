/** The scripts for large responses, backups, invalid requests, the quota and alarms. */
import { createKv } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import {
  AlarmRequest_AlarmAction as Action,
  AlarmType,
  Auth,
  DowngradeRequest_DowngradeAction as Downgrade,
  KV,
  Lease,
  Maintenance,
  Watch,
  RangeRequest_SortOrder as Order,
  RangeRequest_SortTarget as Target,
} from "@raftarium/protocol/etcd";
import { ANSWERED_HEADER, SESSION_HEADER } from "@raftarium/protocol/headers";
import { toTxnRequest } from "@raftarium/protocol/kv-client";
import { SessionService, StateMachineService } from "@raftarium/protocol/machine";
import { sessionHeadersOf, REQUIRE_LEADER, outcomeOfAttempt } from "@raftarium/client-core";
import type { Coroutine, AttemptError } from "@raftarium/client-core";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { KEY_PREFIX } from "@raftarium/sim-environment/base/workload-keys";
import { ApiClient, under, watchOf } from "./api-client.ts";

/** The limits of a run with API scripts, which are low enough to reach. */
export const SCRIPT_LIMITS = {
  requestBytesMax: 20_000,
  txnOperationsMax: 8,
  quotaBytes: 150_000,
  watchBytesPerClientMax: 60_000,
} as const;

const { method: maintenance } = Maintenance;
const UNKNOWN_ENUM = 9 as never;

function valueOf({ run: { rng } }: ApiClient, length: number): Uint8Array {
  return encodeAscii(
    String(rng.fraction())
      .repeat(length / 8 + 1)
      .slice(0, length),
  );
}

export function* rangeScript(api: ApiClient): Coroutine {
  const { rng } = api.run;
  const all = under("r");
  const slowly = { readUs: rng.pick([0, 100_000]) };
  const watch = yield* api.open(
    Watch.method.watch,
    watchOf({ ...all, startRevision: 1n, fragment: true }),
    slowly,
  );
  const rows = ["r", "r\0", "ra", "rb", "rc"].map((key) => ({
    key: encodeAscii(key),
    value: valueOf(api, rng.pick([10, 3000, 17_000])),
  }));
  for (const row of rows) yield* api.call(KV.method.put, row);
  const rowsOf = (kvs: readonly (typeof rows)[0][]): unknown =>
    kvs.map(({ key, value }) => [key, value]);

  const { nodeId } = rng.pick(api.run.fleet.all);
  const reads = [];
  for (let count = 0; count < 3; count += 1)
    reads.push(yield* api.open(KV.method.range, all, { ...slowly, nodeId }));
  for (const read of reads) {
    if ((yield* api.statusOf(read)).startsWith("raftarium: too many responses")) continue;
    api.expect("a range", rowsOf((yield* api.responsesOf(read))[0]!.kvs), rows);
  }
  const events = ({ responses } = watch) =>
    responses.flatMap((response) => response.events.map(({ kv }) => kv!));
  yield* api.until("the events of a slow watch", () => events().length >= rows.length);
  api.expect("the events", rowsOf(events()), rows);
  watch.cancel();

  // Stalled watches may delay another one on their connection, but it must lose no event.
  const other = new ApiClient(api.run, "stalled");
  const open = (readUs: number) =>
    other.open(Watch.method.watch, watchOf({ ...all, startRevision: 1n }), { nodeId, readUs });
  const streams = [];
  for (let count = 0; count < 4; count += 1) {
    const stalled = yield* open(5_000_000);
    // With very low limits, it also blocks the read that precedes the next step.
    api.connection.timers.after(2000, () => stalled.cancel());
    streams.push(stalled);
  }
  const reader = yield* open(0);
  yield* api.sleep(rng.pick([300, 1300]));
  for (const stalled of streams) stalled.cancel();
  yield* api.until("the events of a delayed watch", () => events(reader).length >= rows.length);
  api.expect("the delayed events", rowsOf(events(reader)), rows);
  reader.cancel();

  const limit = rng.pick([0, 0, 3]);
  const request = {
    ...all,
    limit: BigInt(limit),
    sortTarget: rng.pick([Target.KEY, Target.KEY, Target.MOD]),
  };
  const stream = yield* api.open(KV.method.rangeStream, request, slowly);
  yield* api.until("the first chunk", () => stream.responses.length > 0);
  // The stream must stay at the revision of its first chunk.
  const { header } = yield* api.call(KV.method.deleteRange, all);
  const chunks = (yield* api.responsesOf(stream)).map(({ rangeResponse }) => rangeResponse!);
  api.expect(
    "a streamed range",
    rowsOf(chunks.flatMap(({ kvs }) => kvs)),
    rows.slice(0, limit || undefined),
  );
  api.expect(
    "its count and whether it has more",
    [chunks.at(-1)!.count, chunks.at(-1)!.more],
    [rows.length, limit > 0],
  );
  api.expect(
    "whether its revision precedes the delete",
    chunks.at(-1)!.header!.revision < header!.revision,
    true,
  );
  for (const sortTarget of [Target.KEY, Target.MOD]) {
    const past = { ...all, sortTarget, revision: header!.revision - 1n };
    const responses = yield* api.responsesOf(yield* api.open(KV.method.rangeStream, past));
    const kvs = responses.flatMap(({ rangeResponse }) => rangeResponse!.kvs);
    api.expect("a streamed range at a past revision", rowsOf(kvs), rows);
  }
}

/** Makes requests that share the budgets and caches of one node. */
export function* sharedNodeScript(api: ApiClient): Coroutine {
  const { nodeId } = api.run.rng.pick(api.run.fleet.all);
  const key = encodeAscii("s");
  const { header } = yield* api.call(KV.method.put, { key, value: valueOf(api, 6000) });
  const startRevision = header!.revision + 1n;
  const watches = [];
  for (const prevKv of [true, false])
    watches.push(
      yield* api.open(Watch.method.watch, watchOf({ key, prevKv, startRevision }), { nodeId }),
    );
  // The responses stay unread, so the node may refuse some of them after the write has taken effect.
  const put = { method: KV.method.put, message: { key, ignoreValue: true, prevKv: true } };
  const outcomes: string[] = [];
  for (let count = 0; count < 5; count += 1) {
    const end = (error: AttemptError | null): void =>
      void outcomes.push(error === null ? "ok" : outcomeOfAttempt(error));
    api.connection.open(nodeId, put, { response() {}, end, readUs: () => 100_000 });
  }
  yield* api.until("five writes to end", () => outcomes.length === 5);
  // The watches' events may still exceed the connection's limit, which admits only small responses.
  yield* api.call(KV.method.put, { key });
  const { version } = (yield* api.call(KV.method.range, { key })).kvs[0]!;
  api.expect(
    "whether a failed write took effect",
    version > 2 + outcomes.filter((each) => each !== "failed").length,
    false,
  );
  for (const [at, watch] of watches.entries()) {
    yield* api.until("an event", () => watch.responses.length > 1);
    api.expect(
      "whether an event has its previous value",
      watch.responses[1]!.events[0]!.prevKv !== undefined,
      at === 0,
    );
    watch.cancel();
  }
  // A canceled long read must not keep the next one of its connection waiting.
  (yield* api.open(
    KV.method.range,
    { ...under(KEY_PREFIX), serializable: true },
    { nodeId },
  )).cancel();
  yield* api.call(KV.method.range, under(KEY_PREFIX), { nodeId });
}

/** Misuses a session, which must never apply a write twice. */
export function* sessionScript(api: ApiClient): Coroutine {
  const { openSession, closeSession } = SessionService.method;
  const key = encodeAscii("t");
  const { session } = yield* api.call(openSession, {});
  const headers = sessionHeadersOf({ session, sequence: 1, answeredThrough: 0 });
  for (const name of [SESSION_HEADER, ANSWERED_HEADER])
    yield* api.rejects(
      /whole number/,
      KV.method.put,
      { key },
      { headers: { ...headers, [name]: "-1" } },
    );
  yield* api.call(KV.method.put, { key }, { headers });
  yield* api.rejects(/of an earlier put/, KV.method.deleteRange, { key }, { headers });
  for (let count = 0; count < 2; count += 1) yield* api.call(closeSession, { session });
  yield* api.rejects(/not open/, KV.method.put, { key }, { headers });
  api.expect(
    "the number of applied puts",
    (yield* api.call(KV.method.range, { key })).kvs[0]?.version,
    1,
  );
}

/** Checks what a node without a leader tells its clients. */
export function* partitionScript(api: ApiClient): Coroutine {
  const key = encodeAscii("x");
  const get = (serializable: boolean) => [
    { request: { case: "requestRange", value: { key, serializable } } } as const,
  ];
  yield* api.withIsolatedNode(function* (nodeId) {
    const mixed = [];
    for (const isSuccessLocal of [true, false]) {
      const txn = { success: get(isSuccessLocal), failure: get(!isSuccessLocal) };
      mixed.push(yield* api.open(KV.method.txn, txn, { nodeId }));
    }
    yield* api.call(KV.method.txn, { success: get(true) }, { nodeId });
    const process = api.run.fleet.find(nodeId)!;
    yield* api.until(
      "the node to miss its leader",
      () => process.running?.node.basicStatus().leaderId === null,
    );
    const options = { nodeId, headers: REQUIRE_LEADER };
    const watch = yield* api.open(Watch.method.watch, watchOf({ key }), options);
    const read = yield* api.open(KV.method.range, { key, serializable: true }, options);
    yield* api.sleep(2500);
    const { leader, errors } = yield* api.call(maintenance.status, {}, { nodeId });
    api.expect(
      "whether the status has the error",
      errors.includes("etcdserver: no leader"),
      leader === 0n,
    );
    // A fault may have made the node a leader with a lease, or the end of the faults may have healed it.
    if (api.run.swarm.faults.length === 0 && !api.isStopped)
      api.expect(
        "the responses that need a leader",
        [...mixed, read].flatMap(({ responses }): unknown[] => responses),
        [],
      );
    for (const txn of mixed) txn.cancel();
    yield* api.until("a stream that requires a leader to end", () => watch.error !== undefined);
    yield* api.rejects(/no leader|not enabled/, Auth.method.authenticate, {}, options);
  });
}

export function* backupScript(api: ApiClient): Coroutine {
  const key = encodeAscii("b");
  const { revision } = (yield* api.call(KV.method.put, { key, value: key })).header!;
  const { hash } = yield* api.call(maintenance.hashKV, { revision });
  const value = valueOf(api, 500);
  yield* api.call(KV.method.put, { key, value });
  api.expect(
    "the hash of a past revision",
    (yield* api.call(maintenance.hashKV, { revision })).hash,
    hash,
  );
  api.expect(
    "whether a put kept the hash",
    (yield* api.call(maintenance.hash, {})).hash === hash,
    false,
  );
  // An abandoned backup must not keep the next one waiting.
  const { nodeId } = api.run.rng.pick(api.run.fleet.all);
  const abandoned = yield* api.open(maintenance.snapshot, {}, { nodeId, readUs: 500_000 });
  api.connection.timers.after(api.run.rng.pick([0, 200]), () => abandoned.cancel());
  const backup = yield* api.open(maintenance.snapshot, {}, { nodeId, readUs: 2000 });
  yield* api.until("the first chunk", () => backup.responses.length > 0);
  yield* api.call(KV.method.deleteRange, { key });
  const restored = createKv();
  const restore = restored.restore();
  for (const { blob } of yield* api.responsesOf(backup)) restore.write(blob);
  restore.end();
  const named = backup.responses[0]!.header!.revision;
  api.expect("the revision of a backup", BigInt(restored.stats().revision), named);
  const found = restored.range({ kind: "range", key });
  api.expect("a value in a backup", found.ok && found.response.kvs[0]?.value, value);
  for (const { header } of [
    yield* api.call(maintenance.status, {}, { nodeId, headers: REQUIRE_LEADER }),
    yield* api.call(KV.method.put, { key }, { nodeId }),
  ]) {
    api.expect(
      "the member and the recency of a header",
      [header!.memberId, header!.revision > revision],
      [nodeId, true],
    );
  }
}

export function* invalidRequestScript(api: ApiClient): Coroutine {
  const key = encodeAscii("i");
  const put = { kind: "put", key, value: key } as const;
  const txnOf = (length: number) =>
    toTxnRequest({
      kind: "txn",
      compare: [],
      success: Array.from({ length }, () => put),
      failure: [],
    });
  const inSession = { headers: sessionHeadersOf({ session: 1, sequence: 1, answeredThrough: 0 }) };
  const steps = [
    api.rejects(/key is not provided/, KV.method.put, {}),
    api.rejects(/key is not provided/, KV.method.range, {}),
    api.rejects(/key is not provided/, KV.method.deleteRange, {}),
    api.rejects(/value is provided/, KV.method.put, { ...put, ignoreValue: true }),
    api.rejects(/lease is provided/, KV.method.put, { key, lease: 1n, ignoreLease: true }),
    api.rejects(/too large/, KV.method.put, {
      key,
      value: new Uint8Array(SCRIPT_LIMITS.requestBytesMax),
    }),
    api.rejects(/too many operations/, KV.method.txn, txnOf(SCRIPT_LIMITS.txnOperationsMax + 1)),
    api.rejects(/key is not provided/, KV.method.txn, { compare: [{}] }),
    api.rejects(/duplicate key/, KV.method.txn, txnOf(2)),
    api.rejects(/key not found/, KV.method.txn, { success: [{}] }),
    api.rejects(/future revision/, KV.method.compact, { revision: 2n ** 60n }),
    api.rejects(/future revision/, maintenance.hashKV, { revision: 10_000n }),
    api.rejects(/too large lease TTL/, Lease.method.leaseGrant, { TTL: 2n ** 60n }),
    api.rejects(/expected a whole number/, KV.method.put, put, {
      headers: { [SESSION_HEADER]: "1" },
    }),
    api.rejects(/expected a whole number/, SessionService.method.closeSession, {
      session: 2n ** 60n,
    }),
    api.rejects(/expected no session/, Lease.method.leaseGrant, { TTL: 5n }, inSession),
    api.rejects(/must be provided/, Election.method.proclaim, {}),
    api.rejects(/must be provided/, Election.method.resign, {}),
    api.rejects(/downgrade target/, maintenance.downgrade, {
      version: api.run.rng.pick(["3.5", ""]),
    }),
    api.rejects(null, maintenance.downgrade, { action: Downgrade.CANCEL }),
    api.rejects(/invalid sort option/, KV.method.range, { key, sortOrder: UNKNOWN_ENUM }),
    api.rejects(/expected an alarm action/, maintenance.alarm, { action: UNKNOWN_ENUM }),
    api.rejects(/expected permType/, Auth.method.roleGrantPermission, {
      perm: { permType: UNKNOWN_ENUM },
    }),
    api.rejects(/too large/, Auth.method.roleAdd, {
      name: "r".repeat(SCRIPT_LIMITS.requestBytesMax),
    }),
    api.rejects(/use the KV service/, StateMachineService.method.propose, {}),
  ];
  for (const step of api.run.rng.shuffled(steps).slice(0, 12)) yield* step;
  api.expect(
    "the keys that invalid requests wrote",
    (yield* api.call(KV.method.range, { key })).count,
    0,
  );
  // A write whose client has left must not stay open at the node.
  (yield* api.open(KV.method.deleteRange, { key })).cancel();
  const future = "etcdserver: mvcc: required revision is a future revision";
  for (const [options, error] of api.run.rng
    .shuffled([
      [{ sortOrder: Order.DESCEND }, "RangeStream does not support custom sort orders"],
      [
        { sortOrder: Order.ASCEND, minModRevision: 1n },
        "RangeStream does not support revision filters",
      ],
      [{ sortOrder: UNKNOWN_ENUM }, "etcdserver: invalid sort option"],
      [{ revision: 10_000n }, future],
      [{ revision: 10_000n, sortTarget: Target.MOD }, future],
    ] as const)
    .slice(0, 3)) {
    const stream = yield* api.open(KV.method.rangeStream, { key, ...options });
    api.expect("the error of a range stream", yield* api.statusOf(stream), error);
  }

  const large = watchOf({ key: new Uint8Array(SCRIPT_LIMITS.watchBytesPerClientMax) });
  const watch = yield* api.open(Watch.method.watch, large);
  // An empty request has no response.
  watch.send({});
  for (const value of [
    { key, watchId: 5n },
    { key, watchId: 5n },
    { key, rangeEnd: key },
  ])
    watch.send(watchOf(value));
  yield* api.until("four responses to watches", () => watch.responses.length === 4);
  api.expect(
    "the refusals of watches",
    watch.responses.map(({ canceled }) => canceled),
    [true, false, true, true],
  );
  watch.cancel();
}

export function* quotaScript(api: ApiClient): Coroutine {
  const key = encodeAscii("q");
  const value = valueOf(api, 15_000);
  let bytes = 0;
  for (
    ;
    (yield* api.attempt(KV.method.put, { key, value })).outcome === "ok";
    bytes += value.length
  ) {
    api.expect(
      "whether the store is within its quota",
      bytes + value.length <= SCRIPT_LIMITS.quotaBytes,
      true,
    );
  }
  const { alarms } = yield* api.call(maintenance.alarm, {});
  api.expect("the first alarm", alarms[0]?.alarm, AlarmType.NOSPACE);
  const { errors } = yield* api.call(maintenance.status, {});
  api.expect("whether the status has the alarm", errors.join().includes("NOSPACE"), true);
  yield* api.rejects(/space exceeded/, KV.method.put, { key });
  const { session } = yield* api.call(SessionService.method.openSession, {});
  const headers = sessionHeadersOf({ session, sequence: 1, answeredThrough: 0 });
  yield* api.rejects(/space exceeded/, KV.method.put, { key }, { headers });
  const disarmed = yield* api.call(maintenance.alarm, { action: Action.DEACTIVATE });
  api.expect("the alarms that a request without a type disarms", disarmed.alarms, []);
  yield* api.rejects(/space exceeded/, Lease.method.leaseGrant, { TTL: 5n });
  const { header, prevKvs } = yield* api.call(KV.method.deleteRange, { key, prevKv: true });
  api.expect("the number of applied puts", prevKvs[0]?.version, bytes / value.length);
  yield* api.call(KV.method.compact, { revision: header!.revision });
  yield* api.call(maintenance.defragment, {});
  for (const { alarm, memberID } of (yield* api.call(maintenance.alarm, {})).alarms) {
    yield* api.call(maintenance.alarm, { action: Action.DEACTIVATE, alarm, memberID });
  }
  yield* api.call(KV.method.put, { key, value });

  const corrupt = { alarm: AlarmType.CORRUPT, memberID: 1n };
  yield* api.call(maintenance.alarm, { ...corrupt, action: Action.ACTIVATE });
  yield* api.call(maintenance.alarm, { ...corrupt, action: Action.DEACTIVATE, memberID: 2n });
  yield* api.rejects(/corrupt cluster/, KV.method.deleteRange, { key });
  api.expect(
    "the alarms",
    (yield* api.call(maintenance.alarm, {})).alarms.map(({ alarm }) => alarm),
    [AlarmType.CORRUPT],
  );
  api.expect(
    "whether the status has it",
    (yield* api.call(maintenance.status, {})).errors.includes("memberID:1 alarm:CORRUPT"),
    true,
  );
  api.expect(
    "the NOSPACE alarms",
    (yield* api.call(maintenance.alarm, { alarm: AlarmType.NOSPACE })).alarms,
    [],
  );
  // In half of the runs the alarm stays, so that snapshots and restarts have to keep it.
  if (api.run.rng.happens(0.5)) return;
  yield* api.call(maintenance.alarm, { ...corrupt, action: Action.DEACTIVATE });
  yield* api.call(KV.method.deleteRange, { key });
}
