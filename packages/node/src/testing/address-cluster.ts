/**
 * A test cluster of Raft cores behind address filters. Disk writes complete at once, and messages
 * are routed by address.
 */
import { isReply } from "@raftarium/observer";
import type {
  Addresses,
  ConfigurationChange,
  Entry,
  HardState,
  NodeId,
  Message,
} from "@raftarium/raft";
import { createRaft } from "../addresses/address-filter.ts";
import { endpointsOf } from "../addresses/endpoints.ts";
import type { Effect, Input, Raft, RaftOptions } from "../addresses/types.ts";
import { createRandom } from "../random.ts";
import { foundersAtStart, foundingConfiguration, type FoundingRecord } from "../startup.ts";

export interface DataDirectory {
  readonly directoryId: number;
  hardState: HardState;
  entries: readonly Entry[];
  record: FoundingRecord | null;
  incarnation: number;
}

export interface AddressClusterNode {
  readonly id: NodeId;
  /** The address at which the process can be dialed. */
  readonly address: string;
  readonly raft: Raft;
  readonly directory: DataDirectory;
}

export const TEST_RAFT_SETTINGS = {
  heartbeatTicks: 2,
  electionTicksMin: 10,
  electionTicksMax: 20,
  preVote: true,
  checkQuorum: true,
  leaseReads: false,
  priority: 0,
  observing: false,
  entriesPerAppendMax: 1,
  bytesPerAppendMax: 1000,
  inflightAppendsMax: 8,
  inflightBytesMax: 8000,
  uncommittedBytesMax: 8000,
  snapshotChunkBytes: 1000,
  trailingEntries: 0,
} as const;

/** Twenty maximum election timeouts, which is the simulator's bound for progress. */
const SETTLE_TICKS = 20 * TEST_RAFT_SETTINGS.electionTicksMax;

interface StartOptions extends Partial<RaftOptions> {
  readonly directory?: DataDirectory;
  readonly join?: boolean;
}

export class AddressCluster {
  #hosts: AddressClusterNode[] = [];
  #queue: {
    readonly from: AddressClusterNode;
    readonly effect: Extract<Effect, { kind: "send" }>;
  }[] = [];
  #partition: readonly AddressClusterNode[] = [];
  #startCount = 0;
  /** Decides which messages the network drops. */
  isDropped: (message: Message, to: NodeId) => boolean = () => false;

  /** Starts a process at its own entry of `peers`, with an empty data directory by default. */
  start(
    id: NodeId,
    peers: Addresses,
    { join = false, directory, ...overrides }: StartOptions = {},
  ): AddressClusterNode {
    this.#startCount += 1;
    const own = directory ?? {
      directoryId: 100 + this.#startCount,
      hardState: { term: 0, votedFor: null, commitIndex: 0 },
      entries: [],
      record: null,
      incarnation: 0,
    };
    const recovered = { hardState: own.hardState, snapshot: null, entries: [...own.entries] };
    const files = { record: own.record, lastPeers: {}, hasId: true };
    own.record = foundersAtStart({ peers, join, bootstrap: true }, files, recovered)!;
    own.incarnation += 1;
    const raft = createRaft({
      ...TEST_RAFT_SETTINGS,
      id,
      address: peers[id]!,
      directoryId: own.directoryId,
      incarnation: own.incarnation,
      configuredAddresses: peers,
      initialConfiguration: foundingConfiguration(own.record.founders),
      recovered,
      random: createRandom(this.#startCount),
      ...overrides,
    });
    const host = { id, address: peers[id]!, raft, directory: own };
    this.#hosts.push(host);
    return host;
  }

  /** Stops a process, and returns a copy of its data directory. */
  stop(host: AddressClusterNode): DataDirectory {
    this.#hosts = this.#hosts.filter((other) => other !== host);
    return this.copy(host);
  }

  copy({ directory }: AddressClusterNode): DataDirectory {
    return { ...directory };
  }

  /** Cuts the links between `side` and all other processes. */
  partition(...side: AddressClusterNode[]): void {
    this.#partition = side;
  }

  settle(): void {
    for (let tick = 0; tick < SETTLE_TICKS; tick += 1) {
      for (const host of this.#hosts) this.step(host, { kind: "tick" });
    }
  }

  /** Lets the cluster settle, and returns true if one of `hosts` then commits a write. */
  commits(...hosts: AddressClusterNode[]): boolean {
    this.settle();
    const leader = hosts.find(({ raft }) => raft.basicStatus().role === "leader");
    if (leader === undefined) return false;
    this.step(leader, { kind: "propose", proposals: [{ id: 1, data: new Uint8Array(1) }] });
    const { commitIndex, lastIndex } = leader.raft.status();
    return commitIndex === lastIndex;
  }

  get leader(): AddressClusterNode {
    return this.#hosts.find(({ raft }) => raft.basicStatus().role === "leader")!;
  }

  change(...changes: ConfigurationChange[]): void {
    for (const change of changes) {
      this.step(this.leader, { kind: "change-configuration", id: 1, change });
      this.settle();
    }
  }

  /** Passes an input to a process, and delivers all messages that follow from it. */
  step(host: AddressClusterNode, input: Input): void {
    this.#run(host, input);
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
      const { from, effect } = next;
      const { to, message } = effect;
      const sender = from.raft.senderTo(to);
      const reachable = this.#hosts.filter(
        (one) => one.id === to && this.#partition.includes(one) === this.#partition.includes(from),
      );
      const [target] = endpointsOf(effect.address ?? sender.targetAddress ?? "").flatMap((at) =>
        reachable.filter(({ address }) => address === at),
      );
      if (target === undefined || this.isDropped(message, to)) continue;
      // As in the transport, a process is known by the address at which it can be dialed.
      const targetAddress = isReply(message) ? sender.targetAddress : target.address;
      const reached = { ...sender, address: from.address, targetAddress };
      this.#run(target, { kind: "message", from: from.id, message, sender: reached });
    }
  }

  #run(host: AddressClusterNode, input: Input): void {
    const { directory } = host;
    for (const effect of host.raft.step(input)) {
      if (effect.kind === "send") this.#queue.push({ from: host, effect });
      if (effect.kind !== "persist") continue;
      const keptCount = (effect.entries[0]?.index ?? Infinity) - 1;
      directory.entries = [...directory.entries.slice(0, keptCount), ...effect.entries];
      directory.hardState = effect.hardState ?? directory.hardState;
      this.#run(host, { kind: "persisted", ticket: effect.ticket });
    }
  }
}
