/** Named, long-lived clients that watch a key or hold a lock with a lease. */
import type { StayingClient } from "@raftarium/faults";
import { bytesOf } from "@raftarium/kv";
import { leaderOf } from "../environment/fleet.ts";
import type { Fleet } from "../environment/fleet.ts";
import { LeaseHolder } from "../clients/lease-holder.ts";
import { Watcher } from "../clients/watcher.ts";
import type { Timeline } from "../base/timeline.ts";
import { VirtualClient } from "../clients/virtual-client.ts";
import type { ClientPorts } from "../clients/virtual-client.ts";
import { DONE, type OnAnswer } from "./members.ts";

/** Lease TTL in seconds, which is how long a lock outlives an unresponsive holder. */
const TTL = 2;
/** Delay before a client reconnects to another node. */
const AGAIN_US = 200_000;

const IGNORE = (): void => undefined;

interface Staying {
  pause(): void;
  resume(): void;
  leave(): void;
}

export class StayingClients {
  readonly #timeline: Timeline;
  readonly #fleet: Fleet;
  readonly #client: VirtualClient;
  readonly #byName = new Map<string, Staying>();
  #leaseCount = 0;

  constructor(ports: Omit<ClientPorts, "linkUs">) {
    this.#timeline = ports.timeline;
    this.#fleet = ports.fleet;
    this.#client = new VirtualClient({ ...ports, linkUs: () => 0 });
  }

  act({ name, does, key, nodeId }: StayingClient, done: OnAnswer): void {
    const known = this.#byName.get(name);
    if (does === "watch" || does === "lock") {
      known?.leave();
      const first = nodeId ?? this.#anyBut(0);
      const client =
        does === "watch" ? this.#watch(name, key, first) : this.#lock(name, key, first);
      this.#byName.set(name, client);
    } else if (known === undefined) {
      const message = `cannot ${does} client ${name}: expected one that watches or wants a lock, found none`;
      return done({ ok: false, message });
    } else {
      known[does]();
      if (does === "leave") this.#byName.delete(name);
    }
    done(DONE);
  }

  /** Returns a running node other than `nodeId` if possible, preferring the leader. */
  #anyBut(nodeId: number): number {
    const running = this.#fleet.all.filter(({ health }) => health === "running");
    const others = running.filter((process) => process.nodeId !== nodeId);
    const leader = leaderOf(this.#fleet);
    const found = leader !== null && leader.nodeId !== nodeId ? leader : (others[0] ?? running[0]);
    return found?.nodeId ?? nodeId;
  }

  #watch(name: string, key: string, first: number): Staying {
    const { timeline, fleet } = { timeline: this.#timeline, fleet: this.#fleet };
    let isPaused = false;
    let isOver = false;
    const goOn = (): void => {
      if (isOver || isPaused) return;
      watcher.connect(this.#anyBut(watcher.nodeId));
    };
    const watcher = new Watcher(
      { timeline, fleet, linkUs: () => 0, readUs: () => 0, eventBytes: 100, name },
      { key: bytesOf(key) },
      {
        created: () => undefined,
        noticed: () => undefined,
        heard: () => undefined,
        lost: () => timeline.after(AGAIN_US, goOn),
      },
    );
    watcher.connect(first);
    return {
      pause() {
        isPaused = true;
        watcher.leave();
      },
      resume() {
        isPaused = false;
        goOn();
      },
      leave() {
        isOver = true;
        watcher.leave();
      },
    };
  }

  #lock(name: string, key: string, first: number): Staying {
    const timeline = this.#timeline;
    const ports = {
      timeline,
      fleet: this.#fleet,
      client: this.#client,
      linkUs: () => 0,
      nodeOf: () => this.#anyBut(0),
      name,
    };
    this.#leaseCount += 1;
    const holder = new LeaseHolder(ports, BigInt(this.#leaseCount), TTL, {
      renewing: () => IGNORE,
      lost: IGNORE,
    });
    const ask = (nodeId: number): void => {
      if (!holder.isHolding) return;
      holder.lock(nodeId, bytesOf(key), (answer) => {
        if (answer === null) timeline.after(AGAIN_US, () => ask(this.#anyBut(nodeId)));
      });
    };
    holder.grant((isGranted) => isGranted && ask(first));
    return {
      pause() {
        holder.isSleeping = true;
      },
      resume() {
        holder.isSleeping = false;
        holder.renew(IGNORE);
      },
      leave() {
        holder.put({ kind: "lease-revoke", id: holder.id }, IGNORE);
        holder.vanish();
      },
    };
  }
}
