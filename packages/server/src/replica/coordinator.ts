/**
 * The leader's part in running a custom state machine (see `Replica` for every node's part). It adds
 * timestamps to proposals, and polls the members in order to propose two kinds of entry:
 *
 * - a switch, once every member has the next version
 * - a checkpoint, with the checksums on which most voters agree
 */
import { randomInt } from "node:crypto";
import { checkpointEntry, firstDifference, majorityChecksums } from "@raftarium/node";
import { timestampedEntry, versionSwitchEntry } from "@raftarium/node";
import type { NodeApi, NodeId, ProposalOutcome } from "@raftarium/node";
import type { Replica, SessionNotice } from "@raftarium/node";
import { isRejection } from "@raftarium/node/machine";
import type { Log } from "../base/logger.ts";
import type { HostedCustom, ServiceHost } from "../rpc/host.ts";
import { CHECKSUMS_MAX, pollReplicas, type ReplicaReports } from "./polling.ts";

type Node = NodeApi<Uint8Array | SessionNotice>;

/**
 * The interval between checkpoints while commands arrive, and between attempts to switch versions,
 * in cluster time.
 */
const INTERVAL_MS = 250;
/** The time that the members get to report their versions. */
const VERSION_POLL_MS = 1000;
/** The time that slow voters get to report their checksums if the other voters disagree. */
const CHECKSUM_POLL_MS = 5000;
/**
 * A blocked version switch is logged only after this long, so that an ordinary restart is not
 * logged.
 */
const WAIT_LOG_MS = 2000;

export class ReplicaCoordinator {
  readonly #replica: Replica;
  readonly #node: Node;
  readonly #isDefined: boolean;
  readonly #host: ServiceHost;
  readonly #log: Pick<Log, "warn" | "error"> | undefined;
  readonly #unsubscribe: () => void;
  readonly #switches = new Rounds(() => this.#trySwitch());
  readonly #checkpoints = new Rounds(() => this.#checkpoint());
  readonly #handovers = new Rounds(() => this.#handOver());
  /** The proposals that wait for the first version switch, after which they get a timestamp. */
  #held: (() => void)[] = [];
  /** The term in which this leader found that the first switch has to wait, or 0. */
  #unswitchedTerm = 0;
  /** Whether the migration to each version succeeded in a trial. */
  readonly #trials = new Map<number, boolean>();
  #wait = { reason: "", sinceMs: 0, isLogged: false };
  #isClosed = false;

  constructor({ replica, node, isDefined }: HostedCustom, host: ServiceHost) {
    this.#replica = replica;
    this.#node = node;
    this.#isDefined = isDefined;
    this.#host = host;
    this.#log = host.log;
    this.#unsubscribe = host.onTimeAdvance(this.#step);
    replica.listeners.add({
      // Defer the work, because the node is still applying the switch entry.
      onSwitched: () => setImmediate(this.#afterSwitch),
    });
  }

  /** Takes the place of the node's `propose` for commands and session entries. */
  readonly propose: Node["propose"] = (command, done, onAccepted) => {
    const replica = this.#replica;
    if (replica.isQuarantined && this.#isLeader) {
      return done({ kind: "refused", reason: "transferring", leaderId: null });
    }
    if (replica.version > 0) {
      const finish: typeof done = (outcome) => this.#confirm(outcome, done);
      return this.#node.propose(timestampedEntry(Date.now(), command), finish, onAccepted);
    }
    if (!this.#awaitsSwitch) return this.#node.propose(command, done, onAccepted);
    this.#held.push(() => this.propose(command, done, onAccepted));
    if (this.#held.length === 1) this.#switches.start();
  };

  /**
   * Starts a final checkpoint if this node is the only voter, because a later replay can then be
   * compared only with the checksums in its own log. Returns true if there is nothing to wait for.
   */
  settleAlone(): boolean {
    const isSettled = this.#replica.unsettled(0) === null || this.#replica.isQuarantined;
    if (isSettled || !this.#isLeader || !this.#hasQuorum([])) return true;
    this.#checkpoints.start();
    return false;
  }

  close(): void {
    this.#isClosed = true;
    this.#unsubscribe();
  }

  get #isLeader(): boolean {
    return !this.#isClosed && this.#node.basicStatus().role === "leader";
  }

  get #awaitsSwitch(): boolean {
    const isKnownToWait = this.#unswitchedTerm === this.#node.basicStatus().term;
    return this.#replica.version === 0 && this.#isLeader && !isKnownToWait;
  }

  /**
   * Delays the state machine's rejection of a command until a checkpoint confirms it, because other
   * replicas may apply the command.
   */
  #confirm(
    outcome: ProposalOutcome<Uint8Array | SessionNotice>,
    done: Parameters<Node["propose"]>[1],
  ) {
    if (outcome.kind !== "applied") return done(outcome);
    if (outcome.index <= this.#replica.startIndex) {
      // The state on disk belongs to a longer log than the cluster has, so it has skipped the command.
      this.#replica.markDiverged(outcome.index);
      return done({ kind: "unknown", leaderId: null });
    }
    const { result } = outcome;
    if (!this.#isDefined || !(result instanceof Uint8Array) || !isRejection(result))
      return done(outcome);
    if (!this.#replica.hasWaiters) setImmediate(this.#step);
    this.#replica.whenSettled(outcome.index, (agrees) =>
      done(agrees ? outcome : { kind: "unknown", leaderId: null }),
    );
  }

  readonly #step = (): void => {
    this.#release();
    if (!this.#isLeader) return;
    const replica = this.#replica;
    const nowMs = this.#host.clusterMs();
    if (replica.isQuarantined) return this.#handovers.startIfDue(nowMs);
    if (replica.hasWaiters) this.#checkpoints.start();
    else if (replica.unsettled(0) !== null) this.#checkpoints.startIfDue(nowMs);
    // An empty cluster waits for its first proposal, so that its directories accept any state machine.
    if (this.#held.length > 0) this.#switches.start();
    else if (replica.version < replica.versions.latest && !replica.isEmpty) {
      this.#switches.startIfDue(nowMs);
    }
  };

  #release(): void {
    if (this.#held.length === 0 || this.#awaitsSwitch) return;
    for (const propose of this.#held.splice(0)) propose();
  }

  /** Requests a snapshot, after which this node no longer needs earlier state machine versions. */
  readonly #afterSwitch = (): void => {
    if (this.#isClosed) return;
    this.#host.guard?.(() => this.#node.requestSnapshot())();
    this.#step();
  };

  async #trySwitch(): Promise<void> {
    const replica = this.#replica;
    const { term } = this.#node.basicStatus();
    // After this read, the node has applied every switch and command of earlier leaders.
    const { kind } = await new Promise<{ kind: string }>((resolve) => this.#node.read(resolve));
    if (kind !== "ready" || replica.version === replica.versions.latest) return;
    const others = this.#otherMembers();
    const reports = await pollReplicas(this.#host, others, null, VERSION_POLL_MS);
    if (!this.#isLeader || this.#node.basicStatus().term !== term) return;
    // A new cluster cannot wait for members that have not started yet.
    const needed = replica.isEmpty ? others.filter((id) => reports.has(id)) : others;
    if (replica.isEmpty && !this.#hasQuorum(needed)) return;
    const latestOf = (id: NodeId): number => reports.get(id)?.latestVersion ?? 0;
    const version = Math.min(replica.versions.latest, ...needed.map(latestOf));
    if (version > replica.version && this.#mayMigrate(version)) {
      this.#unswitchedTerm = 0;
      return this.#append(versionSwitchEntry(version, randomInt(2 ** 47)));
    }
    this.#unswitchedTerm = term;
    this.#release();
    const behind = needed.filter((id) => latestOf(id) <= replica.version);
    this.#logWait(
      behind.map((id) => `node ${id} ${reports.has(id) ? "lacks it" : "is unreachable"}`),
    );
  }

  /** Tries the migration first, because one that throws in the log would stop every node. */
  #mayMigrate(version: number): boolean {
    if (this.#replica.isEmpty) return true;
    if (!this.#trials.has(version)) {
      try {
        this.#replica.versions.migrate(version, true);
        this.#trials.set(version, true);
      } catch (error) {
        this.#trials.set(version, false);
        const advice = "the cluster stays at its version until a corrected release is deployed";
        this.#log?.error({ err: error }, `${(error as Error).message}; ${advice}`);
      }
    }
    return this.#trials.get(version)!;
  }

  #logWait(obstacles: readonly string[]): void {
    const reason = obstacles.join(", ");
    const nowMs = this.#host.clusterMs();
    if (reason !== this.#wait.reason) this.#wait = { reason, sinceMs: nowMs, isLogged: false };
    if (reason === "" || this.#wait.isLogged || nowMs - this.#wait.sinceMs < WAIT_LOG_MS) return;
    this.#wait.isLogged = true;
    const { version } = this.#replica;
    const goal =
      version === 0 ? "this release of Raftarium" : `version ${version + 1} of the state machine`;
    this.#log?.warn(`the cluster waits until every member has ${goal}: ${reason}`);
  }

  async #checkpoint(): Promise<void> {
    const range = this.#replica.unsettled(CHECKSUMS_MAX);
    if (range === null) return;
    const { firstIndex, checksums: own } = range;
    const { voters, votersOutgoing } = this.#node.configuration();
    const others = this.#otherMembers().filter((id) => [...voters, ...votersOutgoing].includes(id));
    const votesOf = (reports: ReplicaReports) =>
      [...reports].filter(([, report]) => report.checksums.length === own.length);
    const isAgreed = (reports: ReplicaReports): boolean => {
      const agreeing = votesOf(reports).filter(
        ([, { checksums }]) => firstDifference(own, checksums) < 0,
      );
      return this.#hasQuorum(agreeing.map(([id]) => id));
    };
    const asked = { firstIndex, count: own.length };
    const reports = await pollReplicas(this.#host, others, asked, CHECKSUM_POLL_MS, isAgreed);
    // An earlier leader's checkpoint may have settled the range in the meantime.
    const isCurrent = this.#replica.unsettled(0)?.firstIndex === firstIndex;
    if (!this.#isLeader || !isCurrent || !this.#hasQuorum([...reports.keys()])) return;
    const checksums = majorityChecksums([
      own,
      ...votesOf(reports).map(([, report]) => report.checksums),
    ]);
    await this.#append(checkpointEntry({ firstIndex, checksums }));
    if (this.#replica.hasWaiters) setImmediate(this.#step);
  }

  /** Transfers leadership from this node, which has diverged, to a voter that has not. */
  async #handOver(): Promise<void> {
    const reports = await pollReplicas(this.#host, this.#otherMembers(), null, VERSION_POLL_MS);
    const { voters } = this.#node.configuration();
    const successor = [...reports].find(
      ([id, { isDiverged }]) => !isDiverged && voters.includes(id),
    );
    if (successor !== undefined && this.#isLeader) this.#node.transferLeadership(successor[0]);
  }

  #append(entry: Uint8Array): Promise<void> {
    return new Promise((resolve) => this.#node.propose(entry, () => resolve()));
  }

  #otherMembers(): NodeId[] {
    const { voters, votersOutgoing, learners } = this.#node.configuration();
    const members = new Set([...voters, ...votersOutgoing, ...learners]);
    return [...members].filter((id) => id !== this.#host.nodeId);
  }

  /** Returns true if this node and `others` are a majority of the voters. */
  #hasQuorum(others: readonly NodeId[]): boolean {
    const { voters } = this.#node.configuration();
    const present = voters.filter((id) => id === this.#host.nodeId || others.includes(id));
    return 2 * present.length > voters.length;
  }
}

/** Runs an asynchronous task repeatedly, but never twice at the same time. */
class Rounds {
  readonly #run: () => Promise<void>;
  #isRunning = false;
  #dueMs = 0;

  constructor(run: () => Promise<void>) {
    this.#run = run;
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run().finally(() => (this.#isRunning = false));
  }

  startIfDue(nowMs: number): void {
    if (nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + INTERVAL_MS;
    this.start();
  }
}
