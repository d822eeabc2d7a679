/**
 * Encodes a node's state as canonical text: two nodes with the same encoding behave identically
 * from then on. The encoder walks the real core's fields by reflection, so a new field is part of
 * the state unless it is listed here as ignored.
 */
import type { Message } from "@raftarium/raft";
import type { Disk, PendingWrite } from "./disk.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Fields that hold a node id. The core's own `id` is handled separately, because elsewhere `id` is
 * a request id.
 */
const NODE_FIELDS = new Set(["votedFor", "leaderId", "to", "from", "targetId", "nodeId"]);
/**
 * Fields that hold a ticket, the sequence number of a disk write. Each is encoded as its distance
 * from the last persisted ticket, because only that distance matters.
 */
const TICKET_FIELDS = new Set(["ticket", "lastTicket", "hardStateTicket"]);

/** Fields of the Raft core that the caller supplies or that are derived from other fields. */
const DERIVED = ["options", "observing", "observed", "uncommittedBytes"];
/** Fields of the core that hold only the output of its most recent step. */
const PER_STEP = ["effects"];
/**
 * The core's time fields that affect lease reads. Each is encoded relative to the current tick and
 * capped at the lease duration.
 */
const LEASE_TIME = [
  "now",
  "leaderLeaseUntilTick",
  "requestTick",
  "roundTicks",
  "tick",
  "leaseTick",
  "leaseVoid",
];
/**
 * Time fields that are ignored without lease reads: the search starts elections explicitly, and
 * check-quorum is off.
 */
const TIME = [
  "now",
  "electionElapsedTicks",
  "electionTimeoutTicks",
  "electionCount",
  "leaderLeaseUntilTick",
  "heartbeatElapsedTicks",
  "lastHeardTick",
  "quorumHeardTick",
  "caughtUpTick",
  "catchUpRound",
  "sinceTick",
  "requestTick",
  "roundTicks",
  "leaseTick",
  "leaseVoid",
];
/** Fields that are constant unless the membership changes. */
const MEMBERSHIP = [
  "configurations",
  "configuration",
  "configurationIndex",
  "configurationIndexReported",
];
/**
 * The core's election priority fields. The model checker ignores them because all nodes have the
 * same priority.
 */
const PREFERENCES = ["priority"];
/**
 * Fields that count bytes. The model checker ignores them because it never reaches the byte limits.
 */
const BYTES = ["inflightBytesTotal"];
/** Fields that exist only for diagnostics. */
const DIAGNOSTICS = ["refusal"];

/**
 * The fields that the state encoding ignores, at any nesting depth in the Raft core. They do not
 * affect behavior as long as membership changes and lease reads are disabled.
 */
export const IGNORED_FIELDS: ReadonlySet<string> = new Set([
  ...DERIVED,
  ...PER_STEP,
  ...TIME,
  ...MEMBERSHIP,
  ...PREFERENCES,
  ...BYTES,
  ...DIAGNOSTICS,
  "persistedTicket",
]);

/**
 * Returns `IGNORED_FIELDS` without the fields that matter for membership changes or lease reads, if
 * those are enabled.
 */
export function ignoredFields(hasChanges: boolean, hasLeases: boolean): ReadonlySet<string> {
  const matters = [...(hasChanges ? MEMBERSHIP : []), ...(hasLeases ? LEASE_TIME : [])];
  return new Set([...IGNORED_FIELDS].filter((name) => !matters.includes(name)));
}

export interface EncodeOptions {
  /** The permutation to apply to node ids. */
  readonly permutation: readonly number[];
  /** False if no read can occur, in which case the read state is ignored. */
  readonly hasReads: boolean;
  /** The names of the fields to ignore. See `ignoredFields`. */
  readonly ignored: ReadonlySet<string>;
  /** The lease duration, or null if lease reads are disabled and time is ignored. */
  readonly leaseTicks: number | null;
}

export function encodeNode(
  core: object,
  disk: Disk,
  pending: readonly PendingWrite[],
  { permutation, hasReads, ignored, leaseTicks }: EncodeOptions,
): string {
  const { persistedTicket, now } = core as { persistedTicket: number; now: number };
  const encode = new Encoder(permutation, persistedTicket, { ignored, now, leaseTicks });
  const writes = pending.map(({ ticket, hardState, entries }) => {
    return encode.value("", { ticket, hardState, entries });
  });
  return `${encode.core(core as Fields, hasReads)} disk ${encode.value("", disk)} ${writes.join()}`;
}

export function encodeMessage(
  from: number,
  to: number,
  message: Message,
  permutation: readonly number[],
): string {
  const encode = new Encoder(permutation, 0, TIMELESS);
  return `${permutation[from]}>${permutation[to]} ${encode.value("", message)}`;
}

interface EncoderContext {
  readonly ignored: ReadonlySet<string>;
  readonly now: number;
  readonly leaseTicks: number | null;
}

const TIMELESS: EncoderContext = { ignored: IGNORED_FIELDS, now: 0, leaseTicks: null };

class Encoder {
  readonly #permutation: readonly number[];
  readonly #persistedTicket: number;
  readonly #context: EncoderContext;

  constructor(permutation: readonly number[], persistedTicket: number, context: EncoderContext) {
    this.#context = context;
    this.#permutation = permutation;
    this.#persistedTicket = persistedTicket;
  }

  core(core: Fields, hasReads: boolean): string {
    const { role } = core;
    const isCandidate = role === "candidate" || role === "pre-candidate";
    const id = this.#permutation[core["id"] as number];
    return `${id}${this.#fields(core, (name) => {
      if (name === "id") return false;
      if (name === "votes") return isCandidate;
      if (name === "reads") return hasReads;
      return name !== "termStartIndex" || role === "leader";
    })}`;
  }

  value(name: string, value: unknown): string {
    if (typeof value === "number") return String(this.#number(name, value));
    if (value instanceof Uint8Array) return `#${value.join(".")}`;
    if (Array.isArray(value)) {
      const items = value.map((item) => this.value(name, item));
      // Sort the messages that wait for the same disk write: they are sent together, so their order
      // is irrelevant.
      return `[${(name === "withheld" ? items.toSorted() : items).join()}]`;
    }
    if (value instanceof Map) {
      const cells = [...(value as Map<number, unknown>)].map(
        ([nodeId, cell]) => `${this.#permutation[nodeId]}:${this.value("", cell)}`,
      );
      return `{${cells.toSorted().join()}}`;
    }
    if (typeof value === "object" && value !== null) return this.#fields(value as Fields);
    if (typeof value === "function") throw new Error(`cannot encode ${name}: it is a function`);
    return String(value);
  }

  #fields(fields: Fields, matters: (name: string) => boolean = () => true): string {
    const parts: string[] = [];
    const { ignored } = this.#context;
    for (const name of Object.keys(fields)) {
      if (!ignored.has(name) && matters(name))
        parts.push(`${name}:${this.value(name, fields[name])}`);
    }
    return `(${parts.join(" ")})`;
  }

  #number(name: string, value: number): number {
    if (NODE_FIELDS.has(name)) return this.#permutation[value]!;
    const { now, leaseTicks } = this.#context;
    if (leaseTicks !== null && LEASE_TIME.includes(name)) {
      if (name === "now") return Math.min(now, leaseTicks);
      return Math.max(value - now, name === "leaderLeaseUntilTick" ? 0 : -leaseTicks);
    }
    if (TICKET_FIELDS.has(name)) return Math.max(0, value - this.#persistedTicket);
    return value;
  }
}
