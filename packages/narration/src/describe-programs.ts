/** Describes observations about clients' watches, leases and lease-based locks. */
import {
  blocksResponses,
  clientById,
  locksOf,
  type BodyOf,
  type ClusterView,
  type LeaseView,
  type LockContender,
  type LockView,
} from "@raftarium/observer";
import {
  feedEvent,
  type ObservationDescribers,
  type ObservationInContext,
  type FeedEvent,
} from "./feed-event.ts";
import { richText, strong, type TextSpan } from "./spans.ts";
import { isLockKey, contenderName, displayedProgramName, shortLeaseId } from "./programs.ts";

function formatContender(view: ClusterView, contender: LockContender): TextSpan {
  const { name, language, isNamed } = contenderName(view, contender);
  if (!isNamed) return strong(`${name} (lease ${language})`);
  // An executable's name, such as etcdctl, is shared by all its processes.
  return strong(language.startsWith("pid ") ? `${name} (${language})` : name);
}

function formatLock({ name, positions: places }: LockView): TextSpan {
  return strong(places[0]?.key.value === "" ? `the lock ${name}` : name);
}

/** Describes how a holder lost a lock: by releasing it or by lease expiry. */
function describeLockLoss(
  view: ClusterView,
  lock: LockView,
  holder: LockContender,
  expired: readonly string[],
) {
  if (!lock.hasLine) {
    const key = strong(lock.name);
    return expired.includes(holder.lease.leaseId)
      ? richText`Lease ${shortLeaseId(holder.lease)} expired; ${key} was deleted`
      : richText`Key ${key} is no longer attached to lease ${shortLeaseId(holder.lease)}`;
  }
  const clientName = formatContender(view, holder);
  if (!expired.includes(holder.lease.leaseId))
    return richText`${clientName} released ${formatLock(lock)}`;
  return richText`The lease of ${clientName} expired, which released ${formatLock(lock)}`;
}

/** Describes the change to one lock between two lease reports. */
function describeLockChange(
  view: ClusterView,
  before: LockView | undefined,
  now: LockView | undefined,
  expired: readonly string[],
): readonly TextSpan[] {
  const [had, has] = [before?.positions[0], now?.positions[0]];
  const isSame = had?.lease.leaseId === has?.lease.leaseId;
  if (!isSame) {
    const loss = before && had ? describeLockLoss(view, before, had, expired) : [];
    if (now === undefined || has === undefined) return loss;
    if (!now.hasLine) {
      const attached = richText`Key ${strong(now.name)} was attached to lease ${shortLeaseId(has.lease)}`;
      return loss.length > 0 ? richText`${loss}. ${attached}` : attached;
    }
    if (loss.length > 0) return richText`${loss}: ${formatContender(view, has)} holds it now`;
    return richText`${formatContender(view, has)} acquired ${formatLock(now)}`;
  }
  const [last, ahead] = now?.positions.toReversed() ?? [];
  const isNew = before?.positions.every(({ lease }) => lease.leaseId !== last?.lease.leaseId);
  if (now === undefined || last === undefined || ahead === undefined || isNew !== true) return [];
  return richText`${formatContender(view, last)} waits for ${formatLock(now)}, behind ${formatContender(view, ahead)}`;
}

interface LockChange {
  readonly name: string;
  /** True if a lock with a wait queue was acquired, released or handed over. */
  readonly isHolderChanged: boolean;
  readonly words: readonly TextSpan[];
}

function locksByName(leases: readonly LeaseView[]): ReadonlyMap<string, LockView> {
  return new Map(locksOf(leases).map((lock) => [lock.name, lock]));
}

/** Describes each lock that a lease report changes. */
export function describeLocks(
  view: ClusterView,
  body: BodyOf<"leases-changed">,
): readonly LockChange[] {
  const [before, now] = [locksByName(view.leases?.leases ?? []), locksByName(body.leases)];
  return [...new Set([...before.keys(), ...now.keys()])]
    .map((name) => {
      const [was, is] = [before.get(name), now.get(name)];
      const isSame = was?.positions[0]?.lease.leaseId === is?.positions[0]?.lease.leaseId;
      const words = describeLockChange(view, was, is, body.expired);
      return { name, isHolderChanged: !isSame && (is ?? was)!.hasLine, words };
    })
    .filter(({ words }) => words.length > 0);
}

function describeLeases({ body, view }: ObservationInContext<"leases-changed">): FeedEvent | null {
  const changes = describeLocks(view, body).map(({ words }) => words);
  if (changes.length === 0) return null;
  const words = changes.reduce((before, after) => richText`${before}. ${after}`);
  return feedEvent(null, words, { isBarrier: false });
}

function describeWatchers(described: ObservationInContext<"watchers-changed">): FeedEvent | null {
  const { nodeId, body, node, view } = described;
  const known = new Set(node?.watching?.watchers.map(({ client }) => client.address));
  const added = body.watchers.find(({ client }) => !known.has(client.address));
  const [range] = added?.ranges.filter((each) => !isLockKey(each, view)) ?? [];
  if (added === undefined || range === undefined) return null;
  const clientName = strong(displayedProgramName(view, added.client).name);
  return feedEvent(null, richText`${clientName} watches ${strong(range)}, at node ${nodeId}`, {
    isBarrier: false,
  });
}

export const programDescribers: ObservationDescribers = {
  "leases-changed": describeLeases,
  "watchers-changed": describeWatchers,
  "watcher-notified"({ body: { client, count, description }, view }) {
    if (isLockKey(description.split("=")[0] ?? "", view)) return null;
    const { name } = displayedProgramName(view, client);
    const more = count > 1 ? ` and ${count - 1} more` : "";
    const words = blocksResponses(clientById(view, client.id ?? "")?.fault)
      ? richText`${description}${more} was held back from ${name}`
      : richText`${name} received ${description}${more}`;
    return feedEvent(null, words, { tone: "quiet", isBarrier: false, underLoad: null });
  },
};
