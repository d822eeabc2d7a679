/** Runs a `ReplicaCoordinator` and a `JobRunner` with the host's clocks, peers and files. */
import { knob } from "@raftarium/knobs";
import type { DefinedReplica } from "@raftarium/state-machine";
import { ReplicaCoordinator } from "@raftarium/state-machine/replica";
import type { HostedCustom, ServiceHost } from "../request-path/host.ts";
import { createClusterClock } from "./cluster-clock.ts";
import { JobRunner } from "./job-runner.ts";
import { observeDivergence } from "./reports.ts";
import { replicaClient, type Enter } from "./replica-service.ts";
import { observeTimers } from "./timer-observations.ts";

const STATE_CHUNK_BYTES = knob("replica.stateChunkBytes", 256 * 1024, [200, 1000]);

export function startCoordinator(
  hosted: HostedCustom,
  host: ServiceHost,
): { readonly coordinator: ReplicaCoordinator; readonly jobs: JobRunner | null; close(): void } {
  const { node, replica } = hosted;
  let isClosed = false;
  let keptIndex: number | null = null;
  const enter: Enter = (task) => {
    if (!isClosed) (host.guard?.(task) ?? task)();
  };
  const randomSeed = (): number =>
    host.crypto.randomBytes(6).reduce((high, byte) => high * 256 + byte, 0) % 2 ** 47;
  const clock = host.isPlayground === true ? createClusterClock(hosted, host) : host.loop;
  if (host.isPlayground === true && hosted.isDefined) {
    const machine = hosted.machine as DefinedReplica;
    machine.useVirtualClock(() => ({ timeMs: clock.wallMs(), index: 0, seed: randomSeed() }));
    replica.hasVirtualTime = true;
  }
  const { memory, loop, log } = host;
  const defer = (task: () => void): void => loop.soon(() => enter(task));
  const coordinator = new ReplicaCoordinator(node, replica, {
    stateChunkBytes: STATE_CHUNK_BYTES.value,
    peer: (nodeId) => replicaClient(host, nodeId, enter),
    clusterMs: host.clusterMs,
    monotonicMs: () => clock.nowMs(),
    workMs: () => host.loop.nowMs(),
    electionTimeoutMaxMs: () => host.electionTimeoutMaxMs(),
    wallMs: () => clock.wallMs(),
    randomSeed,
    defer,
    after: (delayMs, task) => clock.after(delayMs, () => enter(task)),
    memory: memory && { ...memory, collect: (done) => memory.collect(() => enter(done)) },
    keepState,
    log: (level, message, fields) => host.log?.[level](fields ?? {}, message),
  });

  const jobs =
    replica.defined &&
    new JobRunner({
      replica,
      coordinator,
      leadingTerm: () => (coordinator.isLeading ? node.basicStatus().term : null),
      nowMs: () => loop.nowMs(),
      electionTimeoutMaxMs: () => host.electionTimeoutMaxMs(),
      after: (delayMs, task) => loop.after(delayMs, () => enter(task)),
      defer,
      enter,
      log,
    });

  function* backupChunks(): Generator<Uint8Array> {
    if (isClosed) throw new Error("the node has stopped");
    for (const { bytes } of host.backup()) {
      yield bytes;
      // The state machine may be closed by now.
      if (isClosed) throw new Error("the node has stopped");
    }
  }

  function keepState(index: number, done: (error: Error | null) => void): void {
    // The retries of one repair must not fill the disk.
    if (keptIndex === index) return defer(() => done(null));
    host.keepBackup(index, backupChunks(), (error) => {
      if (error === null) keptIndex = index;
      enter(() => done(error));
    });
  }

  const stopTicks = host.onTimeAdvance(() => {
    coordinator.tick();
    jobs?.tick();
  });
  replica.listeners.add(observeTimers(hosted, host));
  const stopObserving = observeDivergence(replica, node, host);
  return {
    coordinator,
    jobs,
    close() {
      isClosed = true;
      jobs?.close();
      stopTicks();
      stopObserving();
      coordinator.close();
    },
  };
}
