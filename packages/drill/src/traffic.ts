/**
 * Tracks a client's connections and call frequency, and checks that its calls continue after a
 * failure.
 */
import { dropOldest } from "@raftarium/observer";
import {
  SECOND_US,
  recoveryTimeoutFor,
  availableUsSince,
  formatUsAsSeconds,
  type Concern,
  type Defect,
  type Moment,
  type ClientSituation,
} from "./concern.ts";

const CONNECTIONS_MAX = 256;
/**
 * A regular caller has called in at least this many seconds after its first, without a long pause.
 */
const REGULAR_SECONDS_MIN = 2;

/** The pause after which a client that only reads and writes no longer counts as calling regularly. */
export const REGULAR_PAUSE_US_MAX = 12 * SECOND_US;
/** Regular calls belong to the steady state once they have lasted this long. */
const POLLING_US_MIN = 8 * SECOND_US;

/** A client whose only node went down, and that has not called another node since. */
interface Stranding {
  readonly nodeId: number;
  readonly since: Moment;
  /** The node's downtime, set once the client has been silent for the whole failover timeout. */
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
  /**
   * The longest pause between successful calls, not counting pauses that a failure may have caused.
   */
  usualPauseUs = 0;
  /** The longest pause between successful calls. The caller may reset it. */
  longestPauseUs = 0;
  #activeSeconds = 0;
  readonly #connections = new Map<string, { readonly nodeId: number; readonly atUs: number }>();
  #firstServedAtUs = Infinity;
  /**
   * The moment of the last read or write of a polling client (see `isPoller`), or null for any
   * other.
   */
  #polled: Moment | null = null;
  #stranding: Stranding | null = null;
  /** The value of `heardAtUs` when the client was last found to be stuck on a frozen node. */
  #stuckAtUs = 0;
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

  /** Returns true if the client has called steadily, without long pauses. */
  isRegular(nowUs: number): boolean {
    const isRecent = nowUs - this.servedAtUs <= 1.5 * this.usualPauseUs + SECOND_US;
    return (
      isRecent &&
      this.#activeSeconds >= REGULAR_SECONDS_MIN &&
      this.usualPauseUs <= REGULAR_PAUSE_US_MAX
    );
  }

  /** True if regular reads or writes are the client's steady state. */
  get isPoller(): boolean {
    return this.#polled !== null;
  }

  /** Records a read or a write of a client that has neither a watch nor a renewed lease. */
  polled(now: Moment): void {
    const isEstablished =
      now.atUs - this.#firstServedAtUs >= POLLING_US_MIN && this.isRegular(now.atUs);
    if (isEstablished || this.isPoller) this.#polled = now;
  }

  /** Records that regular calls are no longer the client's steady state. */
  endPolling(): void {
    this.#polled = null;
  }

  /** Returns true if a poller has yet to show that it keeps calling after a failure. */
  isUnconfirmed(disturbedAtUs: number): boolean {
    return this.isPoller && this.servedAtUs < disturbedAtUs + 2 * this.usualPauseUs + SECOND_US;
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
    const silent = formatUsAsSeconds(stranding.silentUs);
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
    this.#firstServedAtUs = Math.min(this.#firstServedAtUs, now.atUs);
  }

  /** @param needsNode true if the client has a reason to call another node soon. */
  nodeExited(nodeId: number, now: Moment, needsNode: boolean): void {
    for (const [key, each] of this.#connections)
      if (each.nodeId === nodeId) this.#connections.delete(key);
    if (needsNode && this.lastNodeId === nodeId && this.#connections.size === 0) {
      this.#stranding ??= { nodeId, since: now, silentUs: null };
    }
  }

  /**
   * Returns a concern if a polling client has stopped calling since a failure. Stopping at any
   * other time is allowed.
   */
  silence(
    situation: ClientSituation,
    disturbedAtUs: number,
    rejections: readonly string[],
  ): Concern[] {
    const last = this.#polled;
    if (last === null || this.isRegular(situation.now.atUs)) return [];
    if (!this.isUnconfirmed(disturbedAtUs)) {
      this.endPolling();
      return [];
    }
    const [id, waitedUs] = ["calls-not-resumed", availableUsSince(last, situation)];
    return [
      {
        id,
        kind: "calls-not-resumed",
        awaited: "the program's next request",
        summary: `the program's regular calls stopped and did not resume within ${formatUsAsSeconds(waitedUs)}`,
        evidence: [
          `Before the failure, the program had called at least every ${formatUsAsSeconds(Math.max(this.usualPauseUs, SECOND_US / 10))}.`,
          `For ${formatUsAsSeconds(waitedUs)} while the cluster was available, it kept running and made no successful call.`,
          ...rejections,
        ],
        atUs: last.atUs,
        waitedUs,
        timeoutUs: recoveryTimeoutFor(id, situation) + this.usualPauseUs,
        doubt: null,
        dismiss: () => this.endPolling(),
      },
    ];
  }

  /** Returns the concern that the client has called no other node since its node froze. */
  stuck({ isFrozen, isolatedUs, recoveryUs, now }: ClientSituation): Concern[] {
    const nodeId = this.lastNodeId;
    if (!isFrozen(nodeId) || this.#stuckAtUs === this.heardAtUs) return [];
    const waitedUs = isolatedUs(nodeId);
    const waited = formatUsAsSeconds(waitedUs);
    return [
      {
        id: "frozen",
        kind: "stuck-on-frozen-node",
        awaited: "the program to call another node",
        summary: `the program waited for frozen node ${nodeId} for ${waited}`,
        evidence: [
          `The program was using node ${nodeId}, which stopped responding while its connections stayed open.`,
          `The other nodes had a leader, but received no call from the program for ${waited}.`,
        ],
        atUs: now.atUs - waitedUs,
        waitedUs,
        timeoutUs: recoveryUs,
        doubt: null,
        dismiss: () => void (this.#stuckAtUs = this.heardAtUs),
      },
    ];
  }

  /**
   * Returns the concern that the client has not failed over. It is never due as a finding, because
   * only the client's return to the same node shows that it was waiting for that node.
   *
   * @param aloneUs the time for which the other nodes have been available while its node is down.
   */
  failover(situation: ClientSituation, aloneUs: (nodeId: number) => number | null): Concern[] {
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
    const reason = `the program was silent while node ${nodeId} was down, and also afterward`;
    return [
      {
        id,
        kind: "no-failover",
        awaited: downUs === null ? "the program to return" : "the program to call another node",
        summary: reason,
        evidence: [],
        atUs: since.atUs,
        waitedUs: downUs ?? situation.now.clockUs - situation.availableSinceUs,
        timeoutUs: downUs === null ? recoveryTimeoutFor(id, situation) : Infinity,
        doubt: { about: "intent", reason },
        dismiss: () => void (this.#stranding = null),
      },
    ];
  }

  /** True once a client whose node went down has stayed silent for the whole failover timeout. */
  get hasMissedFailover(): boolean {
    return (this.#stranding?.silentUs ?? null) !== null;
  }
}
