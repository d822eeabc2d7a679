/** Tracks a client's connections and call rates, and checks for busy loops and missing failover. */
import { dropOldest, type ClientEventOf } from "@raftarium/observer";
import {
  SECOND_US,
  timeoutFor,
  secondsText,
  type Concern,
  type Defect,
  type Moment,
  type Situation,
} from "./concern.ts";

const CONNECTIONS_MAX = 256;
const RATE_WINDOW_US = 4 * SECOND_US;
/**
 * The rate of rejected calls that counts as a busy loop. etcd's Go client retries one read up to 80
 * times per second, and a loop without backoff makes thousands of calls.
 */
const BUSY_PER_SECOND = 200;
/** The limit for watch requests alone is lower, because libraries retry them more slowly. */
const BUSY_WATCHES_PER_SECOND = 70;
/** The rate at which a client with backoff may retry each of its watches and leases. */
const RETRIES_PER_SECOND = 10;
/** A client calls regularly if it has called in this many further seconds, without a long pause. */
const REGULAR_SECONDS_MIN = 2;

interface Streams {
  readonly watchCount: number;
  readonly leaseCount: number;
}

interface Sample extends ClientEventOf<"calls"> {
  readonly atUs: number;
  readonly rejectedCount: number;
}

/** A client whose only node went down, and that has not called another node since. */
interface Stranding {
  readonly nodeId: number;
  readonly since: Moment;
  /** Set once the client was silent for the whole time that it had to fail over. */
  silentUs: number | null;
}

export class TrafficTracker {
  readCount = 0;
  /** The time of the last event that shows that the client is running. */
  heardAtUs = -Infinity;
  /** The time of the last successful read, write or lease call. */
  servedAtUs = -Infinity;
  /** The node that last served the client. */
  lastNodeId = 0;
  /** The longest pause between successful calls without a failure. */
  usualPauseUs = 0;
  /** The longest pause between successful calls. The caller may reset it. */
  longestPauseUs = 0;
  #activeSeconds = 0;
  readonly #connections = new Map<string, { readonly nodeId: number; readonly atUs: number }>();
  #samples: Sample[] = [];
  #okCountMax = 0;
  #stranding: Stranding | null = null;
  readonly #report: (subject: string, defect: Defect) => void;

  constructor(report: (subject: string, defect: Defect) => void) {
    this.#report = report;
  }

  /** Returns the nodes to which the client has a connection. */
  connectedNodeIds(): readonly number[] {
    return [...new Set([...this.#connections.values()].map(({ nodeId }) => nodeId))];
  }

  /** Returns true if a connection has been open since `sinceUs`. */
  isConnectedSince(sinceUs: number): boolean {
    return [...this.#connections.values()].some(({ atUs }) => atUs <= sinceUs);
  }

  /** Returns true if the client has called steadily, with pauses of at most `pauseUsMax`. */
  isRegular(pauseUsMax: number, nowUs: number): boolean {
    const isRecent = nowUs - this.servedAtUs <= 1.5 * this.usualPauseUs + SECOND_US;
    return (
      isRecent && this.#activeSeconds >= REGULAR_SECONDS_MIN && this.usualPauseUs <= pauseUsMax
    );
  }

  get isStranded(): boolean {
    return this.#stranding !== null;
  }

  connected(nodeId: number, address: string, { atUs }: Moment): void {
    this.#connections.set(`${nodeId} ${address}`, { nodeId, atUs });
    dropOldest(this.#connections, CONNECTIONS_MAX);
  }

  disconnected(nodeId: number, address: string): void {
    this.#connections.delete(`${nodeId} ${address}`);
  }

  /** Records a call at a running node. */
  heard(nodeId: number, now: Moment): void {
    this.heardAtUs = now.atUs;
    this.lastNodeId = nodeId;
    const stranding = this.#stranding;
    this.#stranding = null;
    if (stranding === null || stranding.silentUs === null || stranding.nodeId !== nodeId) return;
    const silent = secondsText(stranding.silentUs);
    this.#report("", {
      kind: "no-failover",
      summary: `the program used no other node for ${silent} while node ${nodeId} was down`,
      evidence: [
        `The program was using node ${nodeId} when that node went down.`,
        `The other nodes had a leader, but received no call from the program for ${silent}.`,
        `Its calls returned at node ${nodeId}, after that node was restarted.`,
      ],
      atUs: stranding.since.atUs,
      waitedUs: stranding.silentUs,
    });
  }

  /** @param disturbedAtUs the last time at which a failure could have delayed the call. */
  served(now: Moment, disturbedAtUs: number): void {
    const pauseUs = now.atUs - this.servedAtUs;
    if (Number.isFinite(pauseUs)) {
      this.longestPauseUs = Math.max(this.longestPauseUs, pauseUs);
      if (disturbedAtUs < this.servedAtUs) this.usualPauseUs = Math.max(this.usualPauseUs, pauseUs);
      const isNewSecond = Math.floor(now.atUs / SECOND_US) > this.servedAtUs / SECOND_US;
      if (isNewSecond) this.#activeSeconds += 1;
    }
    this.servedAtUs = now.atUs;
  }

  /** @param needsNode true if the client has a reason to call another node soon. */
  nodeExited(nodeId: number, now: Moment, needsNode: boolean): void {
    for (const [key, each] of this.#connections)
      if (each.nodeId === nodeId) this.#connections.delete(key);
    if (needsNode && this.lastNodeId === nodeId && this.#connections.size === 0) {
      this.#stranding ??= { nodeId, since: now, silentUs: null };
    }
  }

  /** @param streams the numbers of the client's watches and leases, which it retries separately. */
  counted(event: ClientEventOf<"calls">, now: Moment, streams: Streams): void {
    const sum = (of: (sample: Sample) => number): number =>
      this.#samples.reduce((total, sample) => total + of(sample), 0);
    const rejectedCount = event.rejected.reduce((total, { count }) => total + count, 0);
    this.#samples = this.#samples.filter(({ atUs }) => now.atUs - atUs < RATE_WINDOW_US).slice(-63);
    this.#samples.push({ ...event, atUs: now.atUs, rejectedCount });
    const total = sum((sample) => sample.rejectedCount);
    const okCount = sum((sample) => sample.okCount);
    if (total === 0) this.#okCountMax = Math.max(this.#okCountMax, okCount);
    const rejecting = this.#samples.filter((sample) => sample.rejectedCount * 20 > total);
    const first = rejecting[0];
    // A single burst is not a loop: many calls can time out at once.
    if (first === undefined || rejecting.at(-1)!.atUs - first.atUs < 1.5 * SECOND_US) return;
    const waitedUs = now.atUs - this.#samples[0]!.atUs + this.#samples[0]!.durationUs;
    const rate = Math.round((total * SECOND_US) / waitedUs);
    const calls = this.#samples.flatMap((sample) => sample.rejected);
    const watchTotal = calls.reduce((all, it) => all + (it.method === "Watch" ? it.count : 0), 0);
    const isBusy =
      rate >= BUSY_PER_SECOND + RETRIES_PER_SECOND * (streams.watchCount + streams.leaseCount) ||
      (watchTotal * SECOND_US) / waitedUs >=
        BUSY_WATCHES_PER_SECOND + RETRIES_PER_SECOND * streams.watchCount;
    // A client that is this busy without failures is only passing on its load.
    if (!isBusy || total < 2 * this.#okCountMax) return;
    const { method, code } = calls.reduce((most, each) => (each.count > most.count ? each : most));
    this.#samples = [];
    this.#report("", {
      kind: "busy-loop",
      summary: `the program retried ${method} without backoff, at ${rate} calls per second`,
      evidence: [
        `The nodes rejected ${total} of the program's calls in ${secondsText(waitedUs)}.`,
        `Most of them were ${method} calls that failed with ${code}.`,
      ],
      atUs: first.atUs,
      waitedUs,
    });
  }

  /**
   * Returns the concern that the client has not failed over. It is never due as a finding, because
   * only the client's return to the same node shows that it was waiting for that node.
   *
   * @param aloneUs the time for which the other nodes have been available while its node is down.
   */
  concerns(situation: Situation, aloneUs: (nodeId: number) => number | null): Concern[] {
    const stranding = this.#stranding;
    if (stranding === null) return [];
    const { nodeId, since } = stranding;
    const downUs = aloneUs(nodeId);
    if (downUs !== null && downUs >= situation.recoveryUs) stranding.silentUs = downUs;
    if (downUs === null && stranding.silentUs === null) {
      this.#stranding = null;
      return [];
    }
    const id = "no-failover";
    const reason = `the program was silent while node ${nodeId} was down, and also afterwards`;
    return [
      {
        id,
        kind: "no-failover",
        awaited: downUs === null ? "the program to return" : "the program to call another node",
        summary: reason,
        evidence: [],
        atUs: since.atUs,
        waitedUs: downUs ?? situation.now.clockUs - situation.availableSinceUs,
        timeoutUs: downUs === null ? timeoutFor(id, situation) : Infinity,
        doubt: { about: "intent", reason },
        dismiss: () => void (this.#stranding = null),
      },
    ];
  }

  /** True once a stranded client has used up the time that it had to fail over. */
  get hasMissedFailover(): boolean {
    return (this.#stranding?.silentUs ?? null) !== null;
  }
}
