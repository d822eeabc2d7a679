/**
 * Instruments a node's core, storage, transport and state machine. The taps report events to the
 * invariant checkers and the trace hash without changing the node's behavior.
 */
import type { KvResult } from "@raftarium/kv";
import type {
  Applied,
  Envelope,
  SessionNotice,
  StateMachine,
  Steps,
  Storage,
} from "@raftarium/node";
import {
  decodeConfiguration,
  type Configuration,
  type Effect,
  type Entry,
  type HardState,
  type LogIndex,
  type Raft,
  type RaftOptions,
  type RecoveredState,
} from "@raftarium/raft";
import type { NodeCauseMonitor } from "../checks/monitor.ts";
import { LoggedConfigurations, type ConfigurationAt } from "../checks/configuration-chain.ts";
import { fingerprintOfEntry, startFactOf } from "../checks/entry-facts.ts";
import { LeaderInvariants } from "../checks/leader-invariants.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import { checkSenderIds } from "../checks/identity-invariants.ts";
import { createServerInvariants } from "../checks/server-invariants.ts";
import { createSnapshotInvariants } from "../checks/snapshot-invariants.ts";
import { fingerprintOf } from "../base/trace-hash.ts";
import type { Environment } from "../base/environment.ts";
import type { ServerIdentity } from "../base/server-identity.ts";

/**
 * State shared by the taps of one node. A tap wraps a component and reports its events to the
 * checkers.
 */
export type Taps = ReturnType<typeof createTaps>;

const TRACE_EVENT = { persist: 1, durable: 2, send: 3, apply: 4, restore: 5, snapshot: 6 } as const;

/**
 * Creates the state shared by the taps (the wrappers that check a node's components), for a node
 * that starts from `recovered` with the given configuration.
 */
export function createTaps(
  { id: memberId, electionTicksMax }: Pick<RaftOptions, "id" | "electionTicksMax">,
  { serverId: nodeId, serverIdAt }: ServerIdentity,
  recovered: RecoveredState,
  { index, configuration }: ConfigurationAt,
  {
    checker,
    chain,
    stateMachineObserver,
    trace,
  }: Pick<Environment, "checker" | "chain" | "stateMachineObserver" | "trace">,
  monitor: NodeCauseMonitor | null,
) {
  const report = createViolationReporter(checker, nodeId);
  const taps = {
    /** The ID under which the checkers know this process. */
    nodeId,
    memberId,
    serverIdAt,
    /** Reports the configuration's voters to the checker, by server ID. */
    reportVoters({ voters, votersOutgoing, addresses }: Configuration): void {
      const serverOf = (voter: number): number => serverIdAt(voter, addresses[voter]);
      checker.configurationChanged(nodeId, voters.map(serverOf), votersOutgoing.map(serverOf));
    },
    electionTicksMax,
    checker,
    chain,
    stateMachineObserver,
    trace,
    report,
    monitor,
    /** Log index of the active configuration. */
    configurationIndex: index,
    logged: new LoggedConfigurations(),
    snapshotSeen: createSnapshotInvariants(chain, checker, report),
    /** Queue of the indexes of snapshots that the state machine has yet to restore. */
    restores: [] as LogIndex[],
    /** Index of the snapshot from which the state machine is being restored, or 0. */
    restoringIndex: 0,
    /**
     * A function that returns the Raft core's snapshot index. The field is null at first, because
     * the core is created after storage, and again once the node has stopped and reads no snapshot.
     */
    snapshotIndex: null as (() => LogIndex) | null,
  };
  const { snapshot } = recovered;
  taps.logged.started(recovered);
  if (snapshot !== null) {
    taps.restores.push(snapshot.index);
    taps.snapshotSeen(snapshot, "starts from");
  }
  checker.nodeStarted(nodeId, startFactOf(recovered));
  // A joining node has no voters in its configuration yet.
  if (configuration.voters.length > 0) taps.reportVoters(configuration);
  return taps;
}

/**
 * Wraps the Raft core with invariant checks, because the core is the first component to see commits
 * and configuration changes.
 */
export function tapRaft(raft: Raft, taps: Taps): Raft {
  const { nodeId, checker, chain, logged, report } = taps;
  const serverInvariants = createServerInvariants(raft, report);
  const leaderInvariants = new LeaderInvariants(raft, report, taps.electionTicksMax);
  /**
   * Dispatches an effect to all checks from a single switch, because reading the `kind` property of
   * differently shaped objects is slow.
   */
  function onEffect(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        checkSenderIds(raft, taps.memberId, effect.to, report);
        return serverInvariants.sent(effect.to, effect.message);
      case "apply": {
        const last = effect.entries.at(-1);
        if (last !== undefined) checker.committed(nodeId, last.index);
        return;
      }
      case "restore":
        taps.restores.push(effect.snapshot.index);
        return;
      case "configuration":
        serverInvariants.addressesChanged(effect.configuration.addresses);
        leaderInvariants.serversChanged((peerId) =>
          taps.serverIdAt(peerId, effect.configuration.addresses[peerId]),
        );
        taps.reportVoters(effect.configuration);
        taps.configurationIndex = effect.index;
        return;
      case "persist":
        leaderInvariants.onEffect(effect);
        // Report the write to the checker before storage receives it, because the checks of this
        // step's later effects depend on it.
        return onPersist(effect.hardState, effect.entries);
      case "excluded":
        if (effect.exclusion !== "removed" || chain.isPermanentlyExcluded(taps.memberId)) return;
        return report("configuration chain", "believes that it was removed, but it was not");
      case "persist-snapshot-chunk":
        if (!effect.done) return;
        checker.snapshotInstalled(nodeId, effect.snapshot.index, effect.snapshot.term);
        return logged.installed(effect.snapshot.configurationIndex);
      case "proposal-refused":
      case "read-snapshot-chunk":
        return leaderInvariants.onEffect(effect);
      default:
    }
  }
  function onPersist(hardState: HardState | null, entries: readonly Entry[]): void {
    if (hardState !== null) checker.hardStateChanged(nodeId, hardState.term, hardState.votedFor);
    const first = entries[0];
    if (first !== undefined) logged.truncateFrom(first.index);
    for (const entry of entries) {
      reportAppended(entry, taps);
      if (entry.kind === "configuration") reportConfiguration(entry);
    }
  }
  /**
   * Reports an appended configuration entry to the checkers. The core emits its configuration
   * effect before the write that contains the entry.
   */
  function reportConfiguration({ index, term, data }: Entry): void {
    const configuration = decodeConfiguration(data);
    if (configuration === null) return;
    logged.appended(index);
    chain.appended(index, term, configuration);
    const { role, term: currentTerm, commitIndex } = raft.basicStatus();
    if (role !== "leader" || term !== currentTerm) return;
    chain.checkChangeStarted(nodeId, index, configurationBefore, commitIndex);
  }
  // The core must start with the last configuration that storage recovered.
  chain.checkActive(nodeId, raft.status().configurationIndex, logged.lastIndex, "starts with");
  /** Index of the active configuration at the start of the current step. */
  let configurationBefore = taps.configurationIndex;
  taps.snapshotIndex = () => raft.status().snapshotIndex;
  return {
    ...raft,
    step(input) {
      configurationBefore = taps.configurationIndex;
      const effects = raft.step(input);
      const { kind } = input;
      if (kind === "tick") leaderInvariants.tick();
      // Fast path: skip the checks for routine inputs that produced no effects.
      const isRoutine = kind === "tick" || kind === "applied" || kind === "persisted";
      if (effects.length === 0 && isRoutine) return effects;
      if (kind === "message") serverInvariants.onReceived(input.from, input.message);
      leaderInvariants.onInput(input);
      for (const effect of effects) onEffect(effect);
      serverInvariants.afterStep();
      chain.checkActive(nodeId, taps.configurationIndex, logged.lastIndex);
      return effects;
    },
  };
}

function reportAppended(entry: Entry, { nodeId, checker, trace }: Taps): void {
  const fingerprint = fingerprintOfEntry(entry);
  trace.record(TRACE_EVENT.persist, nodeId, entry.index, fingerprint);
  checker.entryAppended(nodeId, entry.index, entry.term, fingerprint, entry.kind === "command");
}

/** A storage write in flight, with the log state that it produces. */
interface PendingWrite {
  /** Index of the write's first entry, or Infinity if it has no entries. */
  readonly fromIndex: number;
  readonly lastIndex: number;
  readonly hardState: HardState | null;
}

/** Wraps storage to report each write to the checker when storage declares it durable. */
export function tapStorage(storage: Storage, taps: Taps): Storage {
  const { nodeId, checker, trace, snapshotSeen, monitor } = taps;
  const pending: PendingWrite[] = [];
  /** The pending writes that overwrite entries of earlier writes. This list is usually empty. */
  const replacing: PendingWrite[] = [];
  let lastPending = 0;
  let writtenIndex = 0;
  let writtenHardState: HardState | null = null;
  let isWritingOwnSnapshot = false;

  function completed(): void {
    const write = pending.shift();
    if (write === undefined) return;
    if (write === replacing[0]) replacing.shift();
    if (write.lastIndex > 0) writtenIndex = write.lastIndex;
    writtenHardState = write.hardState ?? writtenHardState;
    if (writtenHardState !== null) {
      checker.hardStateDurable(nodeId, writtenHardState.term, writtenHardState.votedFor);
    }
    // Exclude entries that a later pending write is about to overwrite.
    let durable = writtenIndex;
    for (const later of replacing) durable = Math.min(durable, later.fromIndex - 1);
    trace.record(TRACE_EVENT.durable, nodeId, durable, 0);
    if (durable > 0) checker.logDurable(nodeId, durable);
  }

  function begin(fromIndex: number, lastIndex: number, hardState: HardState | null): void {
    const write = { fromIndex, lastIndex, hardState };
    pending.push(write);
    if (lastIndex === 0) return;
    if (fromIndex <= lastPending) replacing.push(write);
    // Installing a snapshot may keep the log entries that follow it.
    const isSnapshot = fromIndex === Number.POSITIVE_INFINITY;
    lastPending = isSnapshot ? Math.max(lastPending, lastIndex) : lastIndex;
  }

  return {
    recovered: storage.recovered,
    persist(write, done) {
      const { entries, hardState } = write;
      const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
      begin(first, entries[entries.length - 1]?.index ?? 0, hardState);
      storage.persist(write, () => {
        completed();
        done();
      });
    },
    writeSnapshotChunk(chunk, done) {
      const { snapshot, origin } = chunk;
      const isInstalled = chunk.done && origin === "received";
      trace.record(TRACE_EVENT.snapshot, nodeId, snapshot.index, chunk.offset);
      snapshotSeen(snapshot, "writes");
      if (isInstalled) begin(Number.POSITIVE_INFINITY, snapshot.index, null);
      if (origin === "local") isWritingOwnSnapshot = true;
      else if (isWritingOwnSnapshot) {
        monitor?.reach("a snapshot arrives while the follower writes its own");
      }
      if (chunk.done && snapshot.configuration.votersOutgoing.length > 0) {
        monitor?.reach("a snapshot contains a joint configuration");
      }
      storage.writeSnapshotChunk(chunk, (kept) => {
        if (origin === "local") isWritingOwnSnapshot = false;
        if (kept === false) monitor?.reach("a snapshot is dropped for lack of space");
        if (isInstalled) completed();
        done(kept);
        if (chunk.done && kept !== false) checkSnapshotAdopted(snapshot.index, taps);
      });
    },
    readSnapshotChunk: (index, offset, bytesMax, done) =>
      storage.readSnapshotChunk(index, offset, bytesMax, (data, last) => {
        if (data === null && index === taps.restoringIndex) {
          monitor?.reach("a snapshot is replaced before it is restored");
        }
        done(data, last);
      }),
    compact(throughIndex) {
      checker.logCompacted(nodeId, throughIndex);
      storage.compact(throughIndex);
    },
    dropSnapshot: (origin) => storage.dropSnapshot?.(origin),
    tick: (snapshotBytes) => storage.tick?.(snapshotBytes),
    stats: () => storage.stats(),
    space: () => storage.space?.() ?? storage.stats(),
    measureSpace: () => storage.measureSpace?.(),
    close: (done) => storage.close(done),
  };
}

/**
 * Checks that the Raft core knows about a new snapshot by the time storage has replaced the
 * previous snapshot with it.
 */
function checkSnapshotAdopted(index: LogIndex, { nodeId, checker, snapshotIndex }: Taps): void {
  const known = snapshotIndex?.() ?? index;
  if (known >= index) return;
  checker.report({
    invariant: "one snapshot",
    explanation: `the disk of node ${nodeId} has the snapshot at index ${index}, but its core uses the one at ${known}`,
    nodeIds: [nodeId],
  });
}

export function tapSend(envelope: Envelope, taps: Taps): void {
  const { nodeId, checker, trace } = taps;
  const { message, target } = envelope;
  switch (message.type) {
    case "append-entries":
      checker.leads(nodeId, message.term);
      trace.record(TRACE_EVENT.send, target, message.prevLogIndex, message.entries.length);
      return;
    case "append-entries-response":
      if (message.success) checker.acknowledgmentSent(nodeId, message.term, message.matchIndex);
      trace.record(TRACE_EVENT.send, target, message.matchIndex, message.hintIndex);
      return;
    case "request-vote-response":
      if (message.voteGranted && !message.preVote) {
        checker.voteSent(nodeId, message.term, target);
      }
      trace.record(TRACE_EVENT.send, target, message.term, message.voteGranted ? 1 : 0);
      return;
    case "install-snapshot":
      taps.snapshotSeen(message.snapshot, `sends ${target}`);
      break;
    default:
  }
  trace.record(TRACE_EVENT.send, target, message.term, message.type.length);
}

export interface TappedMachine<Result> extends StateMachine<Result> {
  /** Index of the last command applied or snapshot restored. */
  appliedIndex: number;
  /** Reports a snapshot or a backup that would have half of a command, or commands after `index`. */
  checkSnapshotStart(index: number): void;
}

export function tapMachine<Result extends KvResult | SessionNotice>(
  machine: StateMachine<Result>,
  taps: Taps,
): TappedMachine<Result> {
  const { nodeId, checker, trace, restores, stateMachineObserver } = taps;
  /** The index of the last command that has begun. */
  let begunIndex = 0;
  const beforeApply = (command: Uint8Array, index: number): void => {
    begunIndex = index;
    checker.applied(nodeId, index, fingerprintOf(command));
    trace.record(TRACE_EVENT.apply, nodeId, index, command.length);
  };
  const done = (applied: Applied<Result>, index: number): Applied<Result> => {
    tapped.appliedIndex = index;
    stateMachineObserver.onResult(nodeId, index, applied.result);
    taps.monitor?.run.onResult(nodeId, index, applied.result);
    stateMachineObserver.onState?.(nodeId, index, machine.snapshot());
    return applied;
  };
  function* inSteps(steps: Steps<Applied<Result>>, command: Uint8Array, index: number) {
    beforeApply(command, index);
    let step = steps.next();
    while (step.done !== true) {
      yield;
      step = steps.next();
    }
    return done(step.value, index);
  }
  const tapped: TappedMachine<Result> = {
    ...machine,
    appliedIndex: 0,
    checkSnapshotStart(index) {
      if (begunIndex <= index) return;
      const explanation = `node ${nodeId} copies its state at index ${index}, although it has begun to apply entry ${begunIndex}`;
      checker.report({ invariant: "snapshot completeness", explanation, nodeIds: [nodeId] });
    },
    apply(command, index, context) {
      beforeApply(command, index);
      return done(machine.apply(command, index, context), index);
    },
    applyInSteps(command, index, context) {
      const steps = machine.applyInSteps?.(command, index, context) ?? null;
      return steps === null ? null : inSteps(steps, command, index);
    },
    restore(snapshotIndex) {
      const restoring = machine.restore(snapshotIndex);
      const index = restores.shift() ?? 0;
      taps.restoringIndex = index;
      return {
        write: (chunk) => restoring.write(chunk),
        abort: () => restoring.abort?.(),
        end() {
          restoring.end();
          taps.restoringIndex = 0;
          tapped.appliedIndex = index;
          checker.restored(nodeId, index);
          trace.record(TRACE_EVENT.restore, nodeId, index, 0);
          stateMachineObserver.onState?.(nodeId, index, machine.snapshot());
        },
      };
    },
  };
  return tapped;
}
