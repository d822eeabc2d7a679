/** A client that keeps calling the nodes after an acknowledged auth change has excluded it. */
import type { DescMessage, DescMethod } from "@bufbuild/protobuf";
import { Cluster, KV, Maintenance, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import type { ResponseHeader } from "@raftarium/protocol/etcd";
import { SessionService } from "@raftarium/protocol/machine";
import type { HeaderMap } from "@raftarium/protocol/rpc";
import { spawn, type Coroutine } from "@raftarium/client-core";
import type { OpenCall } from "@raftarium/sim-environment/base/calls";
import { VirtualClient } from "@raftarium/sim-environment/clients/virtual-client";
import type { VirtualProcess } from "@raftarium/sim-environment/environment/process";
import { under, watchOf, type ApiClient } from "./api-client.ts";

/** The keys that the client tries to read and write. */
export const PROTECTED = under("x");
export const FORBIDDEN_URL = "http://node-excluded";

/** An acknowledged auth change. */
export interface Exclusion {
  /** The credentials that it has made useless. */
  readonly headers: HeaderMap;
  /** The store's revision and the leader's term at the change. */
  readonly header: ResponseHeader;
  /** True if the client has lost only its role, so that it may still open sessions and list alarms. */
  readonly isStillUser: boolean;
  /** True if only its login is revoked, which a watch that a lagging node has accepted survives. */
  readonly revokesLogin: boolean;
}

interface Probe {
  readonly method: DescMethod;
  readonly message: object;
  /** True if a lagging node may answer from its old data. */
  readonly isLocal?: boolean;
  readonly allowsAnyUser?: boolean;
  readonly keepsLogin?: boolean;
}

const { method: maintenance } = Maintenance;

function listProbes(nodeId: number): Probe[] {
  const watch = watchOf({ ...PROTECTED, startRevision: 1n });
  return [
    { method: KV.method.range, message: { ...PROTECTED, serializable: true }, isLocal: true },
    { method: Watch.method.watch, message: watch, isLocal: true, keepsLogin: true },
    { method: maintenance.hashKV, message: {}, isLocal: true },
    { method: maintenance.snapshot, message: {}, isLocal: true },
    { method: KV.method.range, message: PROTECTED },
    { method: KV.method.put, message: { key: PROTECTED.key } },
    { method: Cluster.method.memberAdd, message: { peerURLs: [FORBIDDEN_URL], isLearner: true } },
    { method: maintenance.moveLeader, message: { targetID: BigInt(nodeId) } },
    { method: maintenance.alarm, message: {}, allowsAnyUser: true },
    { method: SessionService.method.openSession, message: {}, allowsAnyUser: true },
  ];
}

export class ExcludedClient {
  /**
   * The nodes that must not answer even from old data: those that have stored the commit index of
   * the change, and those that were added after it.
   */
  readonly informedIds = new Set<number>();
  readonly #api: ApiClient;
  readonly #connection: VirtualClient;
  readonly #exclusion: Exclusion;
  readonly #calls: OpenCall[] = [];
  #isStopped = false;

  constructor(api: ApiClient, exclusion: Exclusion) {
    this.#api = api;
    this.#connection = new VirtualClient(api.run, "excluded");
    this.#exclusion = exclusion;
    spawn(this.#callAtRandom());
  }

  /** Sends each kind of call to one node. */
  callAll(process: VirtualProcess): void {
    for (const probe of this.#api.run.rng.shuffled(listProbes(process.nodeId)))
      this.#call(process, probe);
  }

  stop(): void {
    this.#isStopped = true;
    for (const call of this.#calls) call.cancel();
  }

  *#callAtRandom(): Coroutine {
    const { fleet, rng } = this.#api.run;
    while (!this.#isStopped && !this.#api.isStopped) {
      const process = rng.pick(fleet.all);
      this.#call(process, rng.pick(listProbes(process.nodeId)));
      yield* this.#api.sleep(rng.integer(1, 30));
    }
  }

  #call(process: VirtualProcess, probe: Probe): void {
    const { headers, header, isStillUser, revokesLogin } = this.#exclusion;
    const { method, message } = probe;
    const { nodeId } = process;
    const isInformed = this.informedIds.has(nodeId);
    if (probe.allowsAnyUser === true && isStillUser) return;
    if (probe.keepsLogin === true && revokesLogin && !isInformed) return;
    // A deposed leader accepts a transfer to itself, which has no effect.
    if (method === maintenance.moveLeader && process.term() < header.raftTerm) return;
    const check = (response: object): void => {
      const revision = readRevision(response);
      if (probe.isLocal === true && revision <= (isInformed ? 1n : header.revision)) return;
      const detail = probe.isLocal === true ? ` with data of revision ${revision}` : "";
      const explanation =
        `node ${nodeId} answered ${method.name}${detail}, although an auth change at revision ` +
        `${header.revision} had excluded the caller`;
      this.#api.run.checker.report({ invariant: "client answers", explanation, nodeIds: [nodeId] });
    };
    const listener = { response: check, discarded: check, end: (): void => undefined };
    const call = this.#connection.open<DescMessage>(nodeId, { method, message, headers }, listener);
    if (method === Watch.method.watch) call.send(message);
    this.#calls.push(call);
  }
}

/** Returns the revision of the newest data in a response. A watch's other responses have none. */
function readRevision({ header, events }: Partial<WatchResponse>): bigint {
  return (events === undefined ? header?.revision : events.at(-1)?.kv?.modRevision) ?? 0n;
}
