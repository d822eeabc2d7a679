/**
 * Runs the identity rules of the peer handshake. A connection can break at any time, so each message
 * is treated as the first of a new connection. Within the fault model, the rules must never refuse
 * a process that has its own data directory.
 */
import type { InvariantChecker } from "@raftarium/checker";
import { KnownProcesses, StaleDirectoryDetector, type Envelope } from "@raftarium/node";
import { isReply } from "@raftarium/observer";
import { instanceOf } from "../base/server-identity.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";
import type { VirtualProcess } from "./process.ts";
import type { RunningNode } from "./process-ports.ts";

/** The state that a process's transport keeps about its peers. */
interface PeerRecords {
  readonly known: KnownProcesses;
  readonly stale: StaleDirectoryDetector;
}

export class Handshakes {
  readonly #checker: InvariantChecker;
  readonly #records = new WeakMap<RunningNode, PeerRecords>();

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  /** Reports a violation if the receiver of a message would refuse its source. */
  check(envelope: Envelope, receiver: VirtualProcess, processes: readonly VirtualProcess[]): void {
    const { source, incarnation, sender, message } = envelope;
    const { running } = receiver;
    if (running === null || sender === undefined) return;
    const records = this.#records.get(running) ?? {
      known: new KnownProcesses(),
      stale: new StaleDirectoryDetector(),
    };
    this.#records.set(running, records);
    const { known, stale } = records;
    const instance = sender.instance ?? instanceOf({ serverId: source, incarnation });
    const peer = processes.find((process) => instanceOf(process) === instance);
    // A process that has exited opens no connection, but its last messages may still arrive.
    if (peer?.running != null) {
      const announced = peer.running.node.senderTo(receiver.nodeId);
      const hello = { source, incarnation, instance, sender: announced, started: peer.started };
      const expected = running.node.senderTo(source);
      // A response arrives on a connection that the receiver has dialed.
      const isDialed = isReply(message);
      const refusal = isDialed
        ? stale.checkHello(hello, peer.address)
        : (stale.checkHello(hello) ?? known.checkHello(hello, true, expected));
      if (refusal !== null) {
        if (!peer.isImpostor)
          createViolationReporter(this.#checker, receiver.nodeId)("progress", refusal);
        return;
      }
      if (!isDialed) known.remember(hello, expected);
    }
    stale.observe({ ...envelope, sender: { ...sender, instance } });
  }
}
