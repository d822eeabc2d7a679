/** Builds a model of each client from a cluster's observations. */
import {
  dropOldest,
  hasProcess,
  isUnseenSend,
  type BodyOf,
  type ClientSettings,
  type ClusterView,
  type KeySpan,
  type Observation,
} from "@raftarium/observer";
import { ClientModel } from "./client.ts";
import { ClusterState } from "./cluster-state.ts";
import type { Moment } from "./concern.ts";
import { rangeContainsKey } from "./keys.ts";
import type { KeyRegistration } from "./lease-records.ts";
import type { CommittedChange } from "./watch-records.ts";

const CLIENTS_MAX = 64;
const HISTORY_MAX = 1024;

export class ClientDefectDetector {
  readonly cluster = new ClusterState();
  /** The ids of the clients whose models are kept however many other clients appear. */
  readonly pinnedIds = new Set<string>();
  /** The clients, least recently active first. */
  readonly #clients = new Map<string, ClientModel>();
  /** The recent changes, by revision and key. */
  readonly #history = new Map<string, CommittedChange>();
  /** For each node, the latest incarnation that has exited and the moment of its exit. */
  readonly #exits = new Map<number, { readonly incarnation: number; readonly at: Moment }>();
  #settings: readonly ClientSettings[] = [];

  clients(): readonly ClientModel[] {
    return [...this.#clients.values()];
  }

  client(clientId: string): ClientModel | undefined {
    return this.#clients.get(clientId);
  }

  /** Drops the model of a client whose process has ended. */
  forget(clientId: string): void {
    this.#clients.delete(clientId);
    this.pinnedIds.delete(clientId);
  }

  /** Advances the clock. Call it several times a second, and after each batch of observations. */
  advance(view: ClusterView, nowUs: number): void {
    this.cluster.advance(view, nowUs);
    const contenders = this.clients().filter(({ leases }) => leases.locks().length > 0);
    // A contender looks like a holder until it watches its predecessor, so take the earliest key as
    // the holder.
    const holderOf = (lock: KeySpan): KeyRegistration | undefined =>
      contenders
        .flatMap(({ leases }) => leases.holding(lock) ?? [])
        .toSorted((a, b) => a.putAtUs - b.putAtUs)[0];
    for (const client of this.#clients.values()) client.advance(holderOf);
  }

  observe(observation: Observation): void {
    const { nodeId, incarnation, timeUs, body } = observation;
    const now = this.#momentAt(timeUs);
    switch (body.kind) {
      case "client-event":
        return this.#observeClient(observation, body, now);
      case "leases-changed":
        for (const { leases } of this.#clients.values())
          leases.listed(body, `${nodeId} ${incarnation}`, now);
        return;
      case "client-settings-changed":
        this.#settings = body.clients;
        for (const client of this.#clients.values()) client.applySettings(this.#settings, now);
        return;
      case "client-reset":
        for (const client of this.#clients.values())
          if (client.answersTo(body.clientId)) client.disturb(now);
        return;
      case "health-changed":
        if (hasProcess(body) || this.#exits.get(nodeId)?.incarnation === incarnation) return;
        this.#exits.set(nodeId, { incarnation, at: now });
        for (const client of this.#clients.values())
          client.nodeExited({ nodeId, incarnation }, now);
        return;
      case "node-removed":
        return void this.#exits.delete(nodeId);
      case "gap":
        if (isUnseenSend(observation)) return;
        for (const client of this.#clients.values()) client.gap(["watch", "read", "write"], now);
        return;
      default:
    }
  }

  /**
   * Records a committed probe write: a write by the drill or the playground itself, sent at `atUs`.
   */
  probed(key: string, revision: number, deletes: boolean, atUs: number, creates = false): void {
    this.#changed({ ...this.#momentAt(atUs), key, revision, deletes, creates, clientId: null });
  }

  /** Records that a lease was revoked by someone other than its client. */
  revoked(leaseId: string, atUs: number): void {
    const now = this.#momentAt(atUs);
    for (const { leases } of this.#clients.values()) leases.ended(leaseId, "was revoked", now);
  }

  #observeClient(
    { nodeId, incarnation }: Observation,
    { clientId, event }: BodyOf<"client-event">,
    now: Moment,
  ): void {
    const client = this.#touch(clientId, now);
    const exit = this.#exits.get(nodeId);
    const isLate = exit !== undefined && incarnation <= exit.incarnation;
    client.observe({ nodeId, incarnation }, event, now, !isLate);
    if (isLate) client.watches.nodeExited({ nodeId, incarnation }, exit.at);
    if (event.kind === "lease-revoked") this.revoked(event.leaseId, now.atUs);
    if (event.kind === "connected") client.applySettings(this.#settings, now);
    if (event.kind !== "write") return;
    const others = this.clients().filter((other) => other !== client);
    if (!event.succeeded)
      for (const { leases } of others) leases.contendedBy(client.leases, event.compared);
    for (const change of event.changes) {
      // A range delete does not name its keys, so the watches that it affects are unknown.
      const { key, rangeEnd, deletes } = change;
      if (rangeEnd === "" && this.#history.has(`${event.revision} ${key}`)) continue;
      if (rangeEnd === "")
        this.#changed({ ...now, key, revision: event.revision, deletes, clientId });
      for (const { leases } of others) leases.takenOver(change, now);
      const isClaim =
        change.leaseId !== "" && event.compared.some((it) => rangeContainsKey(it, key));
      if (isClaim) for (const other of others) other.rivalClaimed(key);
    }
  }

  #changed(change: CommittedChange): void {
    const id = `${change.revision} ${change.key}`;
    if (this.#history.has(id)) return;
    this.#history.set(id, change);
    dropOldest(this.#history, HISTORY_MAX);
    for (const client of this.#clients.values()) {
      if (client.id !== change.clientId) client.watches.changed(change);
    }
  }

  /** Returns a client's model, and marks the client as the most recently active one. */
  #touch(clientId: string, now: Moment): ClientModel {
    let client = this.#clients.get(clientId);
    if (client === undefined) {
      client = new ClientModel(clientId, this.cluster, () => [...this.#history.values()], now);
      client.applySettings(this.#settings, now);
    }
    this.#clients.delete(clientId);
    this.#clients.set(clientId, client);
    if (this.#clients.size > CLIENTS_MAX) {
      // Short-lived commands must not displace a quiet client that watches or has lost a lease.
      const others = this.clients().filter(({ id }) => id !== clientId && !this.pinnedIds.has(id));
      const idle = others.find(
        (each) => !each.needsCluster(now.atUs) && each.leases.registrations().length === 0,
      );
      this.#clients.delete((idle ?? others[0]!).id);
    }
    return client;
  }

  #momentAt(atUs: number): Moment {
    return { atUs, clockUs: this.cluster.now.clockUs };
  }
}
