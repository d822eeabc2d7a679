/** The records that `WatchTracker` keeps of a client's watches and reads, and their relations. */
import type { ClientEventOf, KeySpan, WatchRef } from "@raftarium/observer";
import type { CensusGroup } from "./census.ts";
import { SECOND_US, type Moment } from "./concern.ts";
import { rangeContainsKey, rangeId, rangeText } from "./keys.ts";

/** A committed change of one key. */
export interface CommittedChange extends Moment {
  readonly key: string;
  readonly revision: number;
  readonly deletes: boolean;
  /** True if the key did not exist before, which is known only for probes. */
  readonly creates?: boolean;
  /**
   * The client that made the change. Null for a probe write (see `Detector.probed`), whose time is
   * known exactly.
   */
  readonly clientId: string | null;
}

/** One incarnation of a node's process. */
export interface NodeIncarnation {
  readonly nodeId: number;
  readonly incarnation: number;
}

export interface WatchedRange {
  readonly range: KeySpan;
  readonly noPut: boolean;
  readonly noDelete: boolean;
}

/** A watch is open, or has ended for one of the causes of a `watch-ended` event or with its node. */
export type WatchState =
  | { readonly kind: "open" }
  | { readonly kind: "node-down" }
  | {
      readonly kind: ClientEventOf<"watch-ended">["cause"];
      readonly reason: string;
      /** The revision of the compaction that ended the watch, or 0. */
      readonly compactRevision: number;
    };

export interface Watch extends WatchedRange, NodeIncarnation {
  readonly created: Moment;
  readonly startRevision: number;
  /** The first revision that the watch reports. */
  readonly fromRevision: number;
  readonly requireLeader: boolean;
  sentRevision: number;
  /** The time at which the watch was last sent an event. */
  sentAtUs: number;
  state: WatchState;
  /** True if the watch asks for a revision that the client was already told is compacted. */
  readonly isFutile: boolean;
  /** True if the client may have given up this futile watch, which the nodes cannot see. */
  mayBeCanceled: boolean;
}

/** A client's lasting interest in a range, which outlives the individual watches. */
export interface Subscription extends WatchedRange {
  /** The creation of the first watch, before which the client cannot have noticed a missed change. */
  readonly since: Moment;
  /** The newest watch on the range. */
  watch: Watch;
  /** The first revision that the client must learn about. */
  fromRevision: number;
  /** The oldest changes that have not reached the client. */
  missed: CommittedChange[];
  /**
   * The last response that said that the watch's revision was compacted. Cleared when the client
   * reads the range.
   */
  compaction: { readonly revision: number; readonly atUs: number } | null;
  /** Set when the client ends the watch itself. A long-polling client reopens it soon. */
  closed: (Moment & { readonly isDisturbed: boolean }) | null;
  /** True if the range may have belonged to a role that the client no longer has, such as leader. */
  isOptional: boolean;
}

export interface Read extends Moment {
  readonly range: KeySpan;
  readonly revision: number;
  readonly partial: boolean;
}

/** The maximum length of a subscription's `missed`. */
export const MISSED_MAX = 64;

export function isOpen({ state }: Watch): boolean {
  return state.kind === "open";
}

export function reports(
  { range, noPut, noDelete }: WatchedRange,
  { key, deletes }: CommittedChange,
): boolean {
  return rangeContainsKey(range, key) && !(deletes ? noDelete : noPut);
}

export function watchKey(
  { nodeId, incarnation }: NodeIncarnation,
  { streamId, watchId }: WatchRef,
): string {
  return `${nodeId} ${incarnation} ${streamId} ${watchId}`;
}

export function subscriptionKey({ range, noPut, noDelete }: WatchedRange): string {
  return `${noPut} ${noDelete} ${rangeId(range)}`;
}

export function groupOf(watched: WatchedRange): CensusGroup {
  return { id: subscriptionKey(watched), name: `watches on ${rangeText(watched.range)}` };
}

/**
 * Returns true for a probe write, or a change that is over a second old. Other clients' newer
 * changes may simply be in flight.
 */
export function isNoticeable({ clientId, atUs }: CommittedChange, now: Moment): boolean {
  return clientId === null || now.atUs - atUs > SECOND_US;
}

/** A watch that is closed right after an event was only waiting for that event. */
export function wasSatisfied({ sentAtUs }: Watch, closed: Moment): boolean {
  return closed.atUs - sentAtUs <= SECOND_US;
}

/** Returns true if the client asks again for a compacted revision, and so still needs that watch. */
export function isDead({ watch }: Subscription): boolean {
  return watch.isFutile && !watch.mayBeCanceled;
}

/**
 * Returns true if a watch's events count for a subscription. Watches on different ranges may feed
 * one cache and resume from one revision, so they count for each other unless one is dead.
 */
export function serves(watch: Watch, subscription: Subscription): boolean {
  return !isDead(subscription) || subscriptionKey(watch) === subscriptionKey(subscription);
}

export function wasSent(watch: Watch, change: CommittedChange): boolean {
  const { revision } = change;
  return revision >= watch.fromRevision && revision <= watch.sentRevision && reports(watch, change);
}

export function wasRead({ range, revision }: Read, change: CommittedChange): boolean {
  return change.revision <= revision && rangeContainsKey(range, change.key);
}
