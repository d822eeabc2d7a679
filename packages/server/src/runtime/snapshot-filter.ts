/**
 * Drops snapshots of another state machine before they replace this node's log. The handshake keeps
 * such leaders out, except those of older versions, which do not announce their state machine.
 */
import type { Envelope, MachineIdentity, NodeId } from "@raftarium/node";
import { LogRateLimiter } from "@raftarium/transport";
import type { Log } from "../base/logger.ts";
import { SnapshotClassifier, type FormatCheck } from "../data-dir/state-machine-format.ts";

interface Transfer {
  readonly index: number;
  readonly classifier: SnapshotClassifier | null;
}

/** Returns a function that says whether a received message may be passed to the core. */
export function createSnapshotFilter(
  identity: MachineIdentity,
  mayHaveWritten: FormatCheck,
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
    // The core rejects a chunk whose predecessors it has not received.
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
