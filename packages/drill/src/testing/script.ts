/** Plays scripted observations to a detector, on a virtual clock. */
import {
  createFold,
  type ClientEvent,
  type ClientEventOf,
  type ClientFault,
  type KeyChange,
  type KeySpan,
  type ObservationBody,
  type RepeatedCalls,
} from "@raftarium/observer";
import {
  cut,
  health,
  killed,
  links,
  nodeView,
  runningClusterObservations,
} from "@raftarium/observer/testing";
import type { ClientModel } from "../client.ts";
import { RECOVERY_TIMEOUT_US, SECOND_US, isDue, type Concern } from "../concern.ts";
import { ClientDefectDetector } from "../detector.ts";
import { prefixRange, singleKey } from "../keys.ts";

export const CLIENT_ID = "pid-7";
export const CONFIG_RANGE = prefixRange("config/");
const STEP_US = SECOND_US / 4;

export function put(key: string, leaseId = "", valueDigest = key): KeyChange {
  return { ...singleKey(key), deletes: false, leaseId, valueDigest };
}

/** A cluster of three nodes that node 1 leads, and one client that is connected to node 2. */
export class ScriptedCluster {
  readonly detector = new ClientDefectDetector();
  readonly known = new Set<string>();
  nowUs = SECOND_US;
  revision = 10;
  /** The node at which the client's events happen. */
  nodeId = 2;
  readonly #fold = createFold();
  readonly #incarnations = new Map<number, number>();
  #streamId = 0;

  constructor({ pid = 7, agent = "grpc-go/1.79.1" } = {}) {
    for (const [nodeId, body] of runningClusterObservations([{ role: "leader", term: 1 }, {}, {}]))
      this.emit(nodeId, body);
    const client = { id: CLIENT_ID, host: "127.0.0.1", agent, pid, command: "" };
    this.event({ kind: "connected", address: "127.0.0.1:50000", client });
  }

  get model(): ClientModel {
    return this.detector.client(CLIENT_ID)!;
  }

  emit(nodeId: number, body: ObservationBody): void {
    this.nowUs += 1000;
    const incarnation = this.#incarnations.get(nodeId) ?? 1;
    const observation = {
      nodeId,
      incarnation,
      sequence: this.nowUs / 1000,
      timeUs: this.nowUs,
      body,
    };
    this.#fold.apply(observation);
    this.detector.observe(observation);
    this.detector.advance(this.#fold.snapshot(), this.nowUs);
  }

  event(event: ClientEvent, clientId = CLIENT_ID): void {
    this.emit(this.nodeId, { kind: "client-event", clientId, event });
  }

  /** Lets time pass, and assesses the client as often as a monitor does. */
  wait(seconds: number): void {
    for (let step = 0; step < (seconds * SECOND_US) / STEP_US; step += 1) {
      this.stall(STEP_US / SECOND_US);
      this.concerns();
    }
  }

  /** Lets time pass in one step, as when the host stalls. */
  stall(seconds: number): void {
    this.nowUs += seconds * SECOND_US;
    this.detector.advance(this.#fold.snapshot(), this.nowUs);
  }

  concerns(): readonly Concern[] {
    return this.model.concerns({ recoveryUs: RECOVERY_TIMEOUT_US, known: this.known });
  }

  /** Returns the concerns that are findings by now. */
  findings(): readonly Concern[] {
    return this.concerns().filter((concern) => isDue(concern) && concern.doubt === null);
  }

  /** Waits, and returns the kinds of the findings. */
  kindsAfter(seconds: number): readonly string[] {
    this.wait(seconds);
    return this.findings().map(({ kind }) => kind);
  }

  setFault(fault?: ClientFault): void {
    const clients = fault === undefined ? [] : [{ clientId: CLIENT_ID, name: "", fault }];
    this.emit(0, { kind: "client-settings-changed", clients });
  }

  isolate(nodeId: number): void {
    const others = [1, 2, 3].filter((each) => each !== nodeId);
    this.emit(0, links(...others.flatMap((other) => [cut(nodeId, other), cut(other, nodeId)])));
  }

  crash(nodeId: number): void {
    this.emit(nodeId, killed);
  }

  freeze(nodeId: number): void {
    this.emit(nodeId, health("paused"));
  }

  restart(nodeId: number): void {
    this.#incarnations.set(nodeId, (this.#incarnations.get(nodeId) ?? 1) + 1);
    this.emit(nodeId, health("running"));
    this.emit(nodeId, nodeView(nodeId));
  }

  /** Creates a watch, and returns functions that report its later events. */
  watch(range: KeySpan = CONFIG_RANGE, options: Partial<ClientEventOf<"watch-created">> = {}) {
    this.#streamId += 1;
    const ref = { streamId: this.#streamId, watchId: "0" };
    const revisions = { startRevision: 0, headerRevision: this.revision };
    const flags = { noPut: false, noDelete: false, requireLeader: false };
    this.event({ kind: "watch-created", ...ref, range, ...revisions, ...flags, ...options });
    return {
      send: (revision = this.revision, eventCount = 1): void =>
        this.event({ kind: "watch-sent", ...ref, revision, eventCount }),
      end: (cause: ClientEventOf<"watch-ended">["cause"], reason = ""): void => {
        const compactRevision = cause === "compacted" ? this.revision : 0;
        this.event({ kind: "watch-ended", ...ref, cause, reason, compactRevision });
      },
    };
  }

  read(range: KeySpan = CONFIG_RANGE, revision = this.revision): void {
    this.event({ kind: "read", range, revision, serializable: false, partial: false });
  }

  /** Reports a probe write, and returns its revision. */
  probe(key = "config/a", deletes = false, creates = false): number {
    this.revision += 1;
    this.nowUs += 1000;
    this.detector.probed(key, this.revision, deletes, this.nowUs, creates);
    return this.revision;
  }

  write(
    changes: readonly KeyChange[],
    options: Partial<ClientEventOf<"write">> = {},
    clientId = CLIENT_ID,
  ): void {
    if (changes.length > 0) this.revision += 1;
    const { revision } = this;
    const result = { succeeded: true, response: "sent", inSession: false, revision } as const;
    const request = {
      method: "txn",
      changes,
      compared: [],
      digest: `request ${this.nowUs}`,
    } as const;
    this.event({ kind: "write", ...request, ...result, ...options }, clientId);
  }

  /** Grants a lease and puts a key on it, as a lock's contender does if `isLock` is true. */
  register(
    key: string,
    leaseId: string,
    { ttlSeconds = 10, isLock = false, value = key } = {},
  ): void {
    this.event({ kind: "lease-granted", leaseId, ttlSeconds });
    this.write([put(key, leaseId, value)], { compared: isLock ? [singleKey(key)] : [] });
  }

  renew(leaseId: string, ttlSeconds = 10): void {
    this.event({ kind: "lease-renewed", leaseId, ttlSeconds });
  }

  revoke(leaseId: string): void {
    this.detector.revoked(leaseId, this.nowUs);
  }

  expire(leaseId: string): void {
    this.emit(1, { kind: "leases-changed", leases: [], otherCount: 0, expired: [leaseId] });
  }

  /** Reports one second in which the client repeated a request after pauses of `pauseMs`. */
  repeats(count: number, pauseMs: number, changes: Partial<RepeatedCalls> = {}): void {
    this.wait(1);
    const repeated = {
      method: "Put",
      code: "UNAVAILABLE",
      count,
      pauseUs: pauseMs * 1000,
      idleUs: 0,
      ...changes,
    };
    const rejected =
      repeated.code === "" ? [] : [{ method: repeated.method, code: repeated.code, count }];
    const okCount = rejected.length === 0 ? count : 0;
    this.event({ kind: "calls", durationUs: SECOND_US, okCount, rejected, repeated });
  }

  /** Reports one second of calls, which all succeed or are all rejected with `code`. */
  calls(count: number, code: string | null, method = "Watch"): void {
    this.wait(1);
    const rejected = code === null ? [] : [{ method, code, count }];
    this.event({
      kind: "calls",
      durationUs: SECOND_US,
      okCount: code === null ? count : 0,
      rejected,
    });
  }
}
