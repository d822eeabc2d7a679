/**
 * InstallSnapshot (section 7 and Figure 13), the leader's side and the follower's: chunk by chunk,
 * one at a time for each peer.
 */
import { replaceConfigurations } from "./configurations.ts";
import type { Core } from "./core.ts";
import { writeOut } from "./persistence.ts";
import type { Progress } from "./progress.ts";
import type { InstallSnapshot, InstallSnapshotResponse, LogIndex } from "./types.ts";
import type { NodeId, SnapshotChunk, SnapshotMetadata } from "./types.ts";

/** How many times trailingEntries a leader keeps at most, for followers that are catching up. */
const trailingEntriesHeld = 8;
/** Trailing entries may take so much on average; and together so much, however few they are. */
const trailingBytesPerEntry = 16 * 1024;
const trailingBytesMin = 64 * 1024 * 1024;
/**
 * For peers that were sent a snapshot: keeps the entries of at most this many snapshot intervals.
 */
const snapshotsHeld = 8;

/** The peer needs entries that are compacted: it gets the latest snapshot. */
export function start(core: Core, progress: Progress): void {
  // Nothing is read from disk for a peer that does not answer; its next answer leads back here.
  if (!progress.isActive(core.now)) return waitForAnswer(progress);
  readChunk(core, progress, core.snapshot!, 0);
}

function waitForAnswer(progress: Progress): void {
  progress.becomeProbe(progress.nextIndex);
  progress.probeSent = true;
}

/** Storage has read a chunk, or no longer has that snapshot. */
export function sendChunk(core: Core, chunk: SnapshotChunk): void {
  const { to, snapshotIndex, offset, data, done } = chunk;
  const progress = core.peers.get(to);
  if (!progress?.snapshot) return;
  const { snapshot: transfer } = progress;
  const { metadata: snapshot } = transfer;
  if (transfer.waitingFor !== "chunk" || transfer.offset !== offset) return;
  if (snapshot.index !== snapshotIndex) return;
  // Null: replaced by a newer one meanwhile. The next answer of the peer starts over.
  if (data === null) return waitForAnswer(progress);
  transfer.waitingFor = "response";
  transfer.sinceTick = core.now;
  const { term } = core;
  core.send(to, { type: "install-snapshot", term, snapshot, offset, data, done });
  const sent = offset + data.length;
  if (core.observing) core.observeTransfer("sending", to, snapshotIndex, sent, false);
}

/** Handles an answer of this term. */
export function handleInstallSnapshotResponse(
  core: Core,
  from: NodeId,
  message: InstallSnapshotResponse,
): void {
  const progress = core.peers.get(from);
  if (progress === undefined) return;
  progress.lastHeardTick = core.now;
  const transfer = progress.snapshot;
  const isCurrent = transfer?.metadata.index === message.snapshotIndex;
  if (message.done) {
    const { snapshotIndex, nextOffset } = message;
    if (snapshotIndex > core.log.lastIndex) return;
    if (core.observing && isCurrent) {
      core.observeTransfer("sending", from, snapshotIndex, nextOffset, true);
    }
    // The answer may belong to a transfer that was given up because storage has a newer snapshot.
    const isNews = progress.acknowledged(snapshotIndex) && progress.state !== "replicate";
    if (isCurrent || (isNews && snapshotIndex >= core.log.baseIndex)) {
      progress.becomeProbe(progress.nextIndex);
    }
    return;
  }
  if (transfer === null || !isCurrent) return;
  // What it asks for is on its way to it already (a duplicate), or still being read.
  if (transfer.waitingFor !== "response" || message.nextOffset === transfer.offset) return;
  readChunk(core, progress, transfer.metadata, message.nextOffset, core.now - transfer.firstTick);
}

/** A chunk or its answer was lost: read it again, if anybody is there to take it. */
export function retry(core: Core): void {
  for (const progress of core.peers.values()) {
    const transfer = progress.snapshot;
    if (transfer === null || !progress.isActive(core.now)) continue;
    const { metadata, offset, firstTick, patienceTicks } = transfer;
    if (core.now - transfer.sinceTick < patienceTicks) continue;
    readChunk(core, progress, metadata, offset, patienceTicks, firstTick);
  }
}

/**
 * Up to which index the log may be deleted once there is a snapshot. `betweenSnapshots`: entries
 * from one snapshot to the next. If `short` of space, nothing is kept for slow followers: they get
 * the snapshot.
 */
export function compactionIndex(core: Core, betweenSnapshots: number, short: boolean): LogIndex {
  const { index } = core.snapshot!;
  if (short) return index;
  const trailingEntries = trailingEntriesAt(core, index);
  // Otherwise a follower that installs a snapshot while the log grows would need another one at once,
  // again and again.
  const needed = lastIndexOfAll(core, () => true);
  const trail = Math.max(
    Math.min(index - trailingEntries, needed),
    index - trailingEntriesHeld * trailingEntries,
  );
  // What was appended since must be there when peers have installed the snapshot that they were sent.
  const neededAfterSnapshots = lastIndexOfAll(core, ({ neededSnapshot }) => neededSnapshot);
  const held = Math.max(neededAfterSnapshots, index - snapshotsHeld * betweenSnapshots);
  return Math.min(trail, held);
}

/** As the options say; fewer where they are large, for all of them are in memory. */
function trailingEntriesAt({ log, options }: Core, index: LogIndex): number {
  const { trailingEntries } = options;
  let bytesLeft = Math.max(trailingBytesMin, trailingEntries * trailingBytesPerEntry);
  for (let count = 0; count < Math.min(trailingEntries, index - log.baseIndex); count++) {
    bytesLeft -= log.byteCount(index - count, index - count);
    if (bytesLeft < 0) return count;
  }
  return trailingEntries;
}

/** The last index that every active peer has, of those that count. */
function lastIndexOfAll(core: Core, counts: (progress: Progress) => boolean): LogIndex {
  let index = Number.MAX_SAFE_INTEGER;
  for (const progress of core.peers.values()) {
    if (!progress.isActive(core.now) || !counts(progress)) continue;
    index = Math.min(index, progress.snapshot?.metadata.index ?? progress.matchIndex);
  }
  return index;
}

/** How long the answer to a chunk may take at most: well within the follower's patience. */
const patienceTimeoutsMax = 4;

/**
 * On a thin line a chunk takes longer than an election, and each one that is sent again holds up the
 * next: its answer is given twice the time that the last one took.
 */
function readChunk(
  core: Core,
  progress: Progress,
  metadata: SnapshotMetadata,
  offset: number,
  lastTicks = 0,
  firstTick = core.now,
): void {
  const { electionTicksMin, electionTicksMax } = core.options;
  const ticksMax = patienceTimeoutsMax * electionTicksMax;
  const patienceTicks = Math.max(electionTicksMin, Math.min(2 * lastTicks, ticksMax));
  const wait = { waitingFor: "chunk", sinceTick: core.now, firstTick, patienceTicks } as const;
  progress.becomeSnapshot({ metadata, offset, ...wait });
  const bytesMax = core.options.snapshotChunkBytes;
  const { nodeId: to } = progress;
  const snapshotIndex = metadata.index;
  core.effects.push({ kind: "read-snapshot-chunk", to, snapshotIndex, offset, bytesMax });
}

// --- the follower's side ---

/**
 * An unfinished snapshot is kept for this many election timeouts; so is the refusal of new ones.
 */
const patienceTimeouts = 10;

/** At each tick: gives up a snapshot whose sender is silent or no longer leads. */
export function abandonStaleSnapshot(core: Core): void {
  const { receiving, now, options } = core;
  if (receiving === null || core.persistedTicket < receiving.ticket) return;
  if (now - receiving.sinceTick < patienceTimeouts * options.electionTicksMax) return;
  core.receiving = null;
  core.effects.push({ kind: "drop-snapshot" });
}

/** Storage had no space for it. The answer that promises the chunk must not go out. */
export function dropped(core: Core): void {
  core.receiving = null;
  core.noSnapshotUntilTick = core.now + patienceTimeouts * core.options.electionTicksMax;
  core.withheld = core.withheld.filter(
    ({ message }) => message.type !== "install-snapshot-response",
  );
}

/** Handles a chunk from the leader of this term. */
export function handleInstallSnapshot(core: Core, from: NodeId, message: InstallSnapshot): void {
  const { snapshot, offset, data, done } = message;
  const { index, term } = snapshot;
  if (index <= core.commitIndex || core.log.term(index) === term) {
    // The log already has these entries: only the commit index is new.
    if (index > core.commitIndex) core.commitTo(index);
    return respond(core, from, index, 0, true);
  }
  let { receiving } = core;
  if (receiving?.term !== core.term || receiving.snapshotIndex !== index) {
    // This node restarted, or had the rest from another leader: from the beginning, please.
    if (offset > 0) return respond(core, from, index, 0, false);
    // A snapshot of a single chunk may fit all the same.
    if (core.now < core.noSnapshotUntilTick && !done) return;
    receiving = { term: core.term, snapshotIndex: index, offset: 0, sinceTick: 0, ticket: 0 };
    core.receiving = receiving;
  }
  if (offset !== receiving.offset) return respond(core, from, index, receiving.offset, false);
  // Term and vote are written first: a snapshot of a term must not be durable before the term is.
  writeOut(core);
  const ticket = ++core.lastTicket;
  core.effects.push({ kind: "persist-snapshot-chunk", ticket, snapshot, offset, data, done });
  receiving.offset += data.length;
  receiving.sinceTick = core.now;
  receiving.ticket = ticket;
  if (core.observing) core.observeTransfer("receiving", from, index, receiving.offset, done);
  if (done) {
    core.receiving = null;
    core.restoring = { ticket, snapshot };
    core.snapshot = snapshot;
    core.log.resetTo(index, term, ticket);
    core.commitTo(index);
    replaceConfigurations(core, snapshot);
  }
  respond(core, from, index, receiving.offset, done);
}

/** The installed snapshot is durable: now the state machine may start from it. */
export function restore(core: Core): void {
  const { restoring } = core;
  if (restoring === null || core.persistedTicket < restoring.ticket) return;
  core.restoring = null;
  core.applyingIndex = restoring.snapshot.index;
  core.effects.push({ kind: "restore", snapshot: restoring.snapshot });
}

/** The sender led an earlier term; the answer shows it the later one. */
export function rejectInstallSnapshot(core: Core, from: NodeId, message: InstallSnapshot): void {
  respond(core, from, message.snapshot.index, 0, false);
}

function respond(core: Core, to: NodeId, index: number, nextOffset: number, done: boolean): void {
  const { term } = core;
  const type = "install-snapshot-response";
  core.sendWhenDurable(to, { type, term, snapshotIndex: index, nextOffset, done });
}
