/** A client with a lease that it renews in time, and the lock that it takes with it. */
import { encodeCommand, type Command } from "@raftarium/kv";
import type { Asked, Reply } from "../environment/requests.ts";
import type { Fleet } from "../environment/fleet.ts";
import type { LockAnswer } from "../environment/kv-services.ts";
import type { Timeline } from "../base/timeline.ts";
import type { Call, VirtualClient } from "./virtual-client.ts";

export interface HolderPorts {
  readonly timeline: Timeline;
  readonly fleet: Fleet;
  readonly client: VirtualClient;
  readonly linkUs: () => number;
  /** Whom each attempt of a call asks. */
  readonly nodeOf: (attempt: number) => number | null;
  /** For people. Left out: it has none. */
  readonly name?: string;
}

export interface HolderListener {
  /** It is about to ask for the lease's whole time. Returns what to call if it got it. */
  renewing(): () => void;
  /** It was answered that the lease is gone, or heard nothing in time. */
  lost(): void;
}

const RENEWALS_PER_LIFE = 3;
const RETRY_MS = 200;
const NOTHING = { command: null, range: null, serializable: false, requestId: null };

export class LeaseHolder {
  readonly id: bigint;
  readonly #ports: HolderPorts;
  readonly #ttlUs: number;
  readonly #listener: HolderListener;
  /** By its own clock it has the lease up to then, as far as it knows. */
  aliveUntilUs = 0;
  /** It has the lease, and renews it. */
  isHolding = false;
  isSleeping = false;
  /** Ends its waiting for a lock. */
  #leaveLine: (() => void) | null = null;

  /** @param ttl seconds */
  constructor(ports: HolderPorts, id: bigint, ttl: number, listener: HolderListener) {
    this.#ports = ports;
    this.id = id;
    this.#ttlUs = ttl * 1_000_000;
    this.#listener = listener;
  }

  /** Asks for the lease. `granted` hears whether it has it. */
  grant(granted: (isGranted: boolean) => void): void {
    const ttl = this.#ttlUs / 1_000_000;
    this.#ask(this.#write({ kind: "lease-grant", id: this.id, ttl }), (isRenewed) => {
      this.isHolding = isRenewed;
      if (isRenewed) this.#goOn();
      granted(isRenewed);
    });
  }

  /** The last request for the lease that had an answer was sent then: by that it counts its time. */
  #ask(asked: Call["asked"], heard: (isRenewed: boolean) => void): void {
    const sentUs = this.#ports.timeline.nowUs();
    const renewed = this.#listener.renewing();
    this.call(asked, this.#ttlUs / 1000, (reply) => {
      const isOver = reply.outcome !== "ok" || isGone(reply);
      if (!isOver) {
        this.aliveUntilUs = sentUs + this.#ttlUs;
        renewed();
      }
      heard(!isOver);
    });
  }

  #goOn(): void {
    this.#ports.timeline.after(Math.round(this.#ttlUs / RENEWALS_PER_LIFE), () => {
      if (!this.isHolding) return;
      if (this.isSleeping) this.#goOn();
      else this.renew(() => this.#goOn());
    });
  }

  /** `alive` is called if it still has the lease afterwards, as far as it knows. */
  renew(alive: () => void): void {
    this.#ask({ ...NOTHING, renews: this.id }, (isRenewed) => {
      if (!this.isHolding) return;
      if (isRenewed || this.#ports.timeline.nowUs() < this.aliveUntilUs) return alive();
      this.isHolding = false;
      this.#listener.lost();
    });
  }

  /** A write that may safely be sent twice. */
  put(command: Command, heard: (reply: Reply) => void): void {
    this.call(this.#write(command), this.#ttlUs / 1000, heard);
  }

  #write(command: Command): Call["asked"] {
    return { ...NOTHING, command: encodeCommand(command) };
  }

  call(asked: Omit<Asked, "patienceMs">, timeoutMs: number, heard: (reply: Reply) => void): void {
    const { client, nodeOf, fleet, name } = this.#ports;
    const times = { timeoutMs, attemptMs: timeoutMs / 4, retryMs: RETRY_MS, attemptsMax: Infinity };
    const nodeCount = fleet.all.length;
    client.call(
      { kind: "repeatable", asked: { ...asked, client: name }, nodeOf, nodeCount, ...times },
      heard,
    );
  }

  /** Waits in line at a node. `heard` gets null if that is gone: ask another, and keep the place. */
  lock(nodeId: number, name: Uint8Array, heard: (answer: LockAnswer | null) => void): void {
    const { timeline, fleet, linkUs, name: client } = this.#ports;
    let isOver = false;
    let leave: (() => void) | null = null;
    const end = (answer: LockAnswer | null): void => {
      timeline.after(linkUs(), () => {
        if (isOver) return;
        isOver = true;
        this.#leaveLine = null;
        hangUp?.();
        heard(answer);
      });
    };
    const process = fleet.find(nodeId);
    const hangUp = process?.connect(() => end(null)) ?? null;
    if (hangUp === null) return end(null);
    this.#leaveLine = () => {
      isOver = true;
      hangUp();
      process?.inside(() => leave?.());
    };
    process?.inside(({ serving }) => {
      if (!isOver) leave = serving.services.lock(name, this.id, end, client);
    });
  }

  leaveLine(): void {
    this.#leaveLine?.();
    this.#leaveLine = null;
  }

  /** It renews no more, and says so to nobody. */
  vanish(): void {
    this.isHolding = false;
    this.leaveLine();
  }
}

function isGone(reply: Extract<Reply, { outcome: "ok" }>): boolean {
  return reply.response?.kind === "renewed" && reply.response.ttl === 0;
}
