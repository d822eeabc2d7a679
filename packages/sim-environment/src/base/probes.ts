/**
 * Coverage points name the rare states in which bugs hide, like FoundationDB's code probes and Antithesis's
 * "sometimes" assertions. Each run counts the coverage points that it reaches, so a campaign can report the
 * states that it never tested. The nemesis can inject a fault at the moment a coverage point is reached.
 */

/** The coverage points, grouped by the part of the system that reaches them. */
export const PROBES_BY_AREA = {
  elections: [
    "a node grants its vote",
    "a vote arrives after its election has ended",
    "a vote is requested during a leader lease",
    "a vote is requested from a node that has just restarted",
    "a candidate wins while the voters change",
    "a candidate wins with uncommitted entries",
    "a vote arrives after its candidate has timed out",
    "a leader steps down for lack of a quorum",
    "a leader transfers leadership of its own accord",
    "a leader sends TimeoutNow",
    "a leader aborts a transfer after sending TimeoutNow",
  ],
  replication: [
    "a quorum stores an uncommitted entry of an earlier term",
    "a leader commits an entry before its own disk has it",
    "a follower truncates its log",
    "a follower truncates entries that are not durable yet",
    "an acknowledgement arrives out of order",
  ],
  membership: [
    "a leader starts a membership change",
    "a leader enters joint consensus",
    "a follower's joint configuration is committed",
    "a leader commits entries after removing itself",
    "a truncation reverts a membership change",
    "a node restarts with an uncommitted configuration",
    "a snapshot contains a joint configuration",
    "a node receives a message from an impostor",
  ],
  reads: [
    "a read waits for a new leader's first commit",
    "a read is pending at a deposed leader",
    "a read is served while the voters change",
    "a read is served from a leader lease",
    "a read arrives after the leader lease has ended",
    "a read is served by a learner",
    "a ReadIndex response arrives after a newer request",
  ],
  snapshots: [
    "a follower starts to receive a snapshot",
    "a follower installs a snapshot",
    "a snapshot transfer is replaced by another",
    "a snapshot arrives for entries that the follower has",
    "a snapshot arrives while the follower writes its own",
    "a snapshot is replaced before it is restored",
    "a snapshot is dropped for lack of space",
    "a command is applied while a snapshot is being written",
  ],
  storage: [
    "a WAL segment is started",
    "a WAL segment is deleted",
    "a snapshot file is renamed",
    "a node restarts after its oldest segment was deleted",
    "a node restarts from a snapshot without later entries",
    "a node restarts with a torn WAL tail",
    "a node restarts with unsynced data in the page cache",
    "a node crashes during recovery",
  ],
  requests: [
    "a leader appends a forwarded write",
    "a proposal is superseded by another leader's entry",
    "a proposal ends with an unknown outcome",
    "a client retries after an unknown outcome",
    "a client gives up after an unknown outcome and a failure",
    "a duplicate command is answered from its session",
    "a duplicate command arrives after its response was discarded",
    "a command arrives after its session has ended",
  ],
  "conflicting logs": [
    "a leader is deposed with entries that are not durable yet",
    "a snapshot replaces a longer log",
    "a snapshot reverts a membership change",
    "a snapshot ends at the index of a waiting proposal",
    "a write waits behind the installation of a snapshot",
    "a node restarts from a snapshot beyond its durable log",
    "a snapshot arrives for entries that the follower has compacted",
  ],
} as const;

/** Coverage points that are only counted. No trigger is sampled for them. */
const CLIENT_PROBES = ["a client searches for a node with a leader"] as const;

export type ProbeArea = keyof typeof PROBES_BY_AREA;
export type Probe =
  | (typeof PROBES_BY_AREA)[ProbeArea][number]
  | (typeof CLIENT_PROBES)[number]
  | RetiredProbe;

/** Coverage points that no run can reach, but that programs written for a release may name. */
type RetiredProbe = "a candidate wins after its election timed out";

export const PROBES: readonly Probe[] = [...Object.values(PROBES_BY_AREA).flat(), ...CLIENT_PROBES];

/**
 * The coverage points that the triggers of any focus may use. The other ones need their own focus to
 * be reached. A change to this list changes the run of nearly every seed.
 */
export const COMMON_PROBES: readonly Probe[] = Object.entries(PROBES_BY_AREA).flatMap(
  ([area, probes]) => (area === "conflicting logs" ? [] : probes),
);

/** Called when a coverage point is reached. `nodeId` is null if the state belongs to no single node. */
export type ProbeListener = (nodeId: number | null) => void;

export class Probes {
  readonly #counts = new Map<Probe, number>();
  readonly #listeners = new Map<Probe, ProbeListener[]>();

  reach(probe: Probe, nodeId: number | null = null): void {
    this.#counts.set(probe, (this.#counts.get(probe) ?? 0) + 1);
    for (const listener of this.#listeners.get(probe) ?? []) listener(nodeId);
  }

  /** Adds a listener. It runs inside the code under test, so it may only schedule work. */
  on(probe: Probe, listener: ProbeListener): void {
    this.#listeners.set(probe, [...(this.#listeners.get(probe) ?? []), listener]);
  }

  /** Returns how often each coverage point was reached, sorted by name. Unreached coverage points are omitted. */
  entries(): readonly (readonly [probe: Probe, count: number])[] {
    return [...this.#counts].toSorted(([left], [right]) => (left < right ? -1 : 1));
  }
}
