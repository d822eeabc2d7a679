/** Describes observations about clients' watches, leases and lease-based locks. */
import { locksOf, type LeaseView, type LockPlace, type LockView } from "@raftarium/observer";
import { event, type Describers, type DescribedEvent, type FeedEvent } from "./feed-words.ts";
import { say, strong, type Words } from "./pieces.ts";
import { isOfLine, placeName, programName } from "./programs.ts";

function whoWords(place: LockPlace): Words {
  const { name, language, isNamed } = placeName(place);
  return strong(isNamed ? name : `${name} (lease ${language})`);
}

function lockWords({ name, places }: LockView): Words {
  return strong(places[0]?.key.value === "" ? `the lock ${name}` : name);
}

/** Describes how a holder lost a lock: by releasing it or by lease expiry. */
function lossWords(lock: LockView, holder: LockPlace, expired: readonly string[]) {
  const who = whoWords(holder);
  if (!expired.includes(holder.lease.leaseId)) return say`${who} gave back ${lockWords(lock)}`;
  return say`The lease of ${who} ended, as it was not renewed, and took ${lockWords(lock)} with it`;
}

/** Describes the change to one lock between two lease reports. */
function newsOfLock(
  before: LockView | undefined,
  now: LockView | undefined,
  expired: readonly string[],
): readonly Words[] {
  const [had, has] = [before?.places[0], now?.places[0]];
  const isSame = had?.lease.leaseId === has?.lease.leaseId;
  if (!isSame) {
    const loss = before && had ? lossWords(before, had, expired) : [];
    if (now === undefined || has === undefined) return loss;
    if (loss.length > 0) return say`${loss}: ${whoWords(has)} has it now`;
    return say`${whoWords(has)} ${now.hasLine ? "got" : "keeps"} ${lockWords(now)}`;
  }
  const [last, ahead] = now?.places.toReversed() ?? [];
  const isNew = before?.places.every(({ lease }) => lease.leaseId !== last?.lease.leaseId);
  if (now === undefined || last === undefined || ahead === undefined || isNew !== true) return [];
  return say`${whoWords(last)} waits for ${lockWords(now)}, behind ${whoWords(ahead)}`;
}

function locksByName(leases: readonly LeaseView[]): ReadonlyMap<string, LockView> {
  return new Map(locksOf(leases).map((lock) => [lock.name, lock]));
}

function describeLeases({ body, view }: DescribedEvent<"leases-changed">): FeedEvent | null {
  const [before, now] = [locksByName(view.leases?.leases ?? []), locksByName(body.leases)];
  const news = [...new Set([...before.keys(), ...now.keys()])]
    .map((name) => newsOfLock(before.get(name), now.get(name), body.expired))
    .filter((words) => words.length > 0);
  if (news.length === 0) return null;
  const words = news.reduce((before, after) => say`${before}. ${after}`);
  return event(null, words, { turn: false });
}

function describeWatchers(described: DescribedEvent<"watchers-changed">): FeedEvent | null {
  const { nodeId, body, node, view } = described;
  const known = new Set(node?.watching?.watchers.map(({ client }) => client.address));
  const added = body.watchers.find(({ client }) => !known.has(client.address));
  const [range] = added?.ranges.filter((each) => !isOfLine(each, view)) ?? [];
  if (added === undefined || range === undefined) return null;
  const who = strong(programName(added.client).name);
  return event(null, say`${who} watches ${strong(range)}, at node ${nodeId}`, { turn: false });
}

export const programDescribers: Describers = {
  "leases-changed": describeLeases,
  "watchers-changed": describeWatchers,
  "watcher-notified"({ body: { client, count, description }, view }) {
    if (isOfLine(description.split("=")[0] ?? "", view)) return null;
    const { name } = programName(client);
    const more = count > 1 ? ` and ${count - 1} more` : "";
    const words = say`${name} received ${description}${more}`;
    return event(null, words, { tone: "quiet", turn: false, underLoad: null });
  },
};
