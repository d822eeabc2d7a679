/**
 * Drops snapshots that a different state machine wrote, before they replace this node's log. The
 * peer handshake normally rejects a leader with a different state machine, but older versions do
 * not announce theirs.
 */
import type { Envelope, MachineIdentity, NodeId } from "@raftarium/node";
import { LogRateLimiter } from "@raftarium/transport";
import type { Log } from "../base/logger.ts";
import { SnapshotClassifier, type MachineFormatCheck } from "../data-dir/state-machine-format.ts";

interface Transfer {
  readonly index: number;
  readonly classifier: SnapshotClassifier | null;
}

/** Returns a function that says whether a received message may be passed to the core. */
export function createSnapshotFilter(
  identity: MachineIdentity,
  mayHaveWritten: MachineFormatCheck,
  log: Pick<Log, "error">,
): (envelope: Envelope) => boolean {
  const transfers = new Map<NodeId, Transfer>();
  const logLimiter = new LogRateLimiter<NodeId>();
  return ({ source, message }) => {
    if (message.type !== "install-snapshot") return true;
    const { snapshot, offset, data, done } = message;
    if (offset === 0) {
      transfers.set(source, { index: snapshot.index, classifier: SnapshotClassifier.begin(data) });
    }
    const transfer = transfers.get(source);
    // It is safe to pass this chunk on, because the core rejects a chunk if it has not received the
    // preceding ones.
    if (transfer?.index !== snapshot.index) return true;
    const kind = transfer.classifier?.add(offset, data, done) ?? null;
    if (kind === null || mayHaveWritten(kind)) return true;
    if (logLimiter.isDue(source, kind)) {
      log.error(
        { peerId: source },
        `refused a snapshot from node ${source}: expected data of the state machine "${identity}", ` +
          `found data in the format of "${kind}"; set stateMachine to the same state machine in ` +
          "the configuration of every node",
      );
    }
    return false;
  };
}
