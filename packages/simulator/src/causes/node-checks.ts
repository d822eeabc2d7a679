/**
 * Checks what a RaftNode tells its callers: the outcome of each proposal against the committed log,
 * and the index of each read against the commits that preceded it.
 */
import type { NodeApi, ProposalOutcome } from "@raftarium/node";
import { fingerprintOf } from "@raftarium/sim-environment/base/trace-hash";
import type { NodeCauseMonitor } from "@raftarium/sim-environment/checks/monitor";
import type { LogPosition } from "@raftarium/sim-environment/checks/proposal-ledger";

/** Replaces the node's methods in place, so that the commands it proposes itself are checked too. */
export function monitorNode<Result>(node: NodeApi<Result>, monitor: NodeCauseMonitor): void {
  const { run } = monitor;
  const { checker, proposals, timeline } = run;
  const [receive, propose, read] = [
    node.receive.bind(node),
    node.propose.bind(node),
    node.read.bind(node),
  ];

  node.receive = (envelope) => {
    monitor.envelope = envelope;
    receive(envelope);
  };

  node.propose = (command, done, onAccepted) => {
    let position: LogPosition | null = null;
    let isDone = false;
    const checkedDone = (outcome: ProposalOutcome<Result>): void => {
      if (isDone) monitor.fail("request outcome", "reports a second outcome for one proposal");
      isDone = true;
      if (outcome.kind === "unknown" && position?.index === node.status().snapshotIndex) {
        monitor.reach("a snapshot ends at the index of a waiting proposal");
      }
      checkOutcome(outcome, position, monitor);
      done(outcome);
    };
    propose(command, checkedDone, (index, term) => {
      position = { index, term };
      const repeated = proposals.appended(fingerprintOf(command), command, position);
      if (repeated !== undefined) {
        monitor.fail(
          "request outcome",
          `appends a write without a session at index ${index}, although the same request ` +
            `may be committed at index ${repeated.index} of term ${repeated.term}`,
        );
      }
      onAccepted?.(index, term);
    });
  };

  node.read = (done) => {
    const { commitIndex } = checker;
    const startedUs = timeline.nowUs();
    read((outcome) => {
      if (outcome.kind === "ready") run.confirmedReadUs = Math.max(run.confirmedReadUs, startedUs);
      if (outcome.kind === "ready" && outcome.index < commitIndex) {
        monitor.fail(
          "read quorum",
          `serves a read at index ${outcome.index}, but index ${commitIndex} was committed before the read began`,
        );
      }
      done(outcome);
    });
  };
}

/** @param position the proposal's entry, or null if it was never appended. */
function checkOutcome(
  outcome: ProposalOutcome<unknown>,
  position: LogPosition | null,
  monitor: NodeCauseMonitor,
): void {
  const { checker, proposals } = monitor.run;
  if (outcome.kind === "unknown") return monitor.reach("a proposal ends with an unknown outcome");
  if (outcome.kind === "superseded") {
    monitor.reach("a proposal is superseded by another leader's entry");
  }
  const isCommitted = position !== null && checker.committedTerm(position.index) === position.term;
  const isTrue =
    outcome.kind === "applied"
      ? isCommitted && outcome.index === position.index
      : position === null || !proposals.isLive(position);
  if (isTrue) return;
  const fate = isCommitted ? "is committed" : "is not committed";
  const truth =
    position === null
      ? "it was never appended"
      : `its entry at index ${position.index} of term ${position.term} ` +
        (!isCommitted && proposals.isLive(position) ? "may or may not be committed later" : fate);
  monitor.fail("request outcome", `reports a proposal as ${outcome.kind}, but ${truth}`);
}
