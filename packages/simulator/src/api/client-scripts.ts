/** The scripts for the options and errors of the client library and of the embedded client. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { encodeCommand } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { Auth, Cluster, KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { LocalClient, handOverLeadership, type RaftError } from "@raftarium/services";
import {
  acquireLock,
  resumeRevision,
  outcomeOfAttempt,
  spawn,
  type Coroutine,
} from "@raftarium/client-core";
import { createController } from "@raftarium/sim-environment/base/controller";
import { encodeAscii } from "@raftarium/sim-environment/base/text";
import { Abandoned, watchOf, type ApiClient } from "./api-client.ts";

/** Uses the library with its default settings. */
export function* libraryScript(api: ApiClient): Coroutine {
  const { connection, run } = api;
  const call = connection.createCaller();
  const ports = { timers: connection.timers, call, createController };
  const name = encodeAscii("c");
  const held = yield* acquireLock(ports, name, null, {});
  if (held.outcome !== "ok") throw new Abandoned(held.message);
  const { key, fence, lease } = held.value;
  try {
    const controller = createController();
    const { signal } = controller;
    connection.timers.after(200, () => controller.abort());
    const rival = yield* acquireLock(ports, name, null, { signal });
    if (lease.lost.aborted) throw new Abandoned("the lease was lost");
    api.expect("whether a second client got the lock", rival.outcome === "ok", false);
    const endpoint = String(run.rng.pick(run.fleet.all).nodeId);
    const found = yield* call(Lease.method.leaseTimeToLive, { ID: lease.id }, "read", { endpoint });
    if (found.outcome !== "ok" || lease.lost.aborted) throw new Abandoned("the TTL is unknown");
    const { header, grantedTTL } = found.value;
    api.expect("the chosen member and the TTL", [header!.memberId, grantedTTL], [endpoint, 10]);
  } finally {
    yield* lease.revoke();
  }

  const watch = yield* api.open(Watch.method.watch, watchOf({ key }));
  watch.send(watchOf({ key, rangeEnd: key }));
  yield* api.until("a watch to be refused", () => watch.responses.some((each) => each.canceled));
  watch.cancel();
  let next = 0n;
  let reason = "";
  try {
    for (const response of watch.responses) next = resumeRevision(response, next);
  } catch (error) {
    reason = (error as Error).message;
  }
  api.expect("the end of a watch", [next > fence, reason], [true, "mvcc: watcher range is empty"]);
}

/** Checks the code and the outcome of each error that an embedding program can cause by itself. */
export function* embeddedScript(api: ApiClient): Coroutine {
  const { fleet, rng } = api.run;
  const key = encodeAscii("d");
  const process = rng.pick(fleet.all);
  yield* api.call(KV.method.range, { key }, { nodeId: process.nodeId });
  const { node, enter } = process.running!;
  const { host, forwarded } = process.running!.server();
  const limits = { timeoutMs: 5000, bytesMax: Infinity };
  const client = new LocalClient({
    node,
    host,
    methods: forwarded.methods,
    coordinator: null,
    ...limits,
  });
  function start(method: DescMethodUnary, message: object, options?: unknown): string[] {
    const result: string[] = [];
    const reject = (error: unknown): void =>
      void result.push((error as RaftError).code, (error as RaftError).outcome);
    const request = { kind: "write", action: "write", method, message: message as never } as const;
    enter(() => {
      try {
        client.call(request, options as never)(() => result.push("ok"), reject);
      } catch (error) {
        reject(error);
      }
    });
    return result;
  }
  function* expectFailure(code: string, result: string[]): Coroutine {
    yield* api.until("an embedded request to end", () => result.length > 0);
    if (result[0] === "timeout") throw new Abandoned("an embedded request timed out");
    api.expect("the error of an embedded request", result, [code, "failed"]);
  }
  const { put } = KV.method;
  yield* expectFailure("invalid", start(put, {}));
  yield* expectFailure("refused", start(Cluster.method.memberRemove, { ID: 51n }));

  const controller = createController();
  const { signal } = controller;
  const pending = [{ signal }, { signal }, {}].map((options) => start(put, { key }, options));
  enter(() => controller.abort());
  const late = start(put, { key }, { signal });
  enter(() => client.close({}));
  yield* expectFailure("aborted", late);
  yield* expectFailure("stopped", start(put, { key }));
  api.expect(
    "the errors of pending writes",
    pending.map(([code]) => code),
    ["aborted", "aborted", "stopped"],
  );
  const { prevKv } = yield* api.call(put, { key, prevKv: true });
  const inDoubt = pending.filter(([, outcome]) => outcome === "unknown");
  api.expect("whether a failed write took effect", (prevKv?.version ?? 0) > inDoubt.length, false);
}

/** Stops a node, which must end its streams and refuse further requests until its process exits. */
export function* shutdownScript(api: ApiClient): Coroutine {
  const { fleet, rng } = api.run;
  const process = rng.pick(fleet.all);
  const { nodeId } = process;
  const key = encodeAscii("z");
  const observer = yield* api.open(Election.method.observe, { name: key }, { nodeId });
  yield* api.sleep(200);
  process.inside((running) =>
    spawn(handOverLeadership(running.server().host.loop, running.node), () => process.stopNode()),
  );
  yield* api.until("a stream to end", () => observer.error !== undefined);
  const errors = [observer.error];
  for (const method of [
    KV.method.put,
    KV.method.range,
    Auth.method.authenticate,
  ] as DescMethodUnary[])
    api.connection.open(
      nodeId,
      { method, message: { key } },
      { response() {}, end: (error) => errors.push(error) },
    );
  yield* api.until("the requests to end", () => errors.length === 4);
  const kinds: string[] = [];
  const record = ({ kind }: { kind: string }): void => void kinds.push(kind);
  process.inside(({ node }) => {
    node.propose(encodeCommand({ kind: "put", key, value: key }), record);
    node.read(record);
    node.changeConfiguration({ kind: "remove", nodeId }, record);
  });
  api.expect("the outcomes of direct requests", kinds, ["refused", "refused", "refused"]);
  process.kill();
  process.start();
  for (const error of errors)
    api.expect("the error of a stopped node", error && [error.details, outcomeOfAttempt(error)], [
      "etcdserver: server stopped",
      "failed",
    ]);
  api.expect("the keys that it wrote", (yield* api.call(KV.method.range, { key })).count, 0);
}
