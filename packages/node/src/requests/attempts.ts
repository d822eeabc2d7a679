/**
 * What a node does with a client's request until there is an answer: it reads or proposes here, sends a
 * write on to the leader, tries again while nobody leads, or gives up. A write is tried again only if
 * nothing can have come of the last attempt, or if it is idempotent.
 */
import type { LogIndex, NodeId, ProposalRefusal } from "@raftarium/raft";
import type { NodeApi, ProposalOutcome } from "../api.ts";
import type { OpenRequest, RequestEnd } from "./open-request.ts";

/** How long to wait before asking again for a leader, milliseconds. */
export const RETRY_MS = 20;

export interface Write<Failure> {
  readonly request: OpenRequest<Failure>;
  /** Sent on only if this node can't propose it, as a call of its own. */
  readonly ownCall: boolean;
  /** True if the request may be forwarded again after an unknown outcome, as a lease renewal may. */
  readonly isIdempotent?: boolean;
  propose(done: (outcome: ProposalOutcome<unknown>) => void): void;
  answer(outcome: Extract<ProposalOutcome<unknown>, { readonly kind: "applied" }>): void;
  /** The answer if the core finds that it makes no sense now. */
  invalid(): Failure;
}

/** A write that was sent on, or should have been, has no answer. */
export interface Unanswered<Failure> {
  readonly outcome: Exclude<RequestEnd["outcome"], "ok">;
  readonly failure: Failure;
  /** Another node, or the same in a moment, may carry it out. */
  readonly isPassing: boolean;
}

export interface AttemptPorts<Sent, Failure> {
  /** Runs `task` after RETRY_MS. */
  later(task: () => void): void;
  /**
   * Sends a write on to the leader, once at most, and its answer to its client. `ended` is called, once
   * at most, if there is none.
   */
  forward(write: Sent, leaderId: NodeId, ended: (how: Unanswered<Failure>) => void): void;
  /** Why this node can't serve anybody; null: it may in a moment. */
  exclusion(): Failure | null;
}

/** Refusals after which another leader, or the same in a moment, may take it. */
const PASSING: ReadonlySet<ProposalRefusal> = new Set(["not-leader", "transferring"]);

export class Attempts<Sent extends Write<Failure>, Failure> {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus" | "read">;
  readonly #ports: AttemptPorts<Sent, Failure>;

  constructor(
    node: Pick<NodeApi<unknown>, "basicStatus" | "read">,
    ports: AttemptPorts<Sent, Failure>,
  ) {
    this.#node = node;
    this.#ports = ports;
  }

  write(write: Sent): void {
    const { request, ownCall } = write;
    request.isWrite = true;
    const { id, leaderId } = this.#node.basicStatus();
    const isElsewhere = leaderId !== null && leaderId !== id;
    if (isElsewhere && !ownCall && request.forwardedBy === null) {
      return this.#forward(write, leaderId);
    }
    request.underWay = true;
    write.propose((outcome) => this.#proposed(write, outcome));
  }

  /** `look` is called once this node's state is new enough. */
  read(request: OpenRequest<Failure>, look: (index: LogIndex) => void): void {
    this.#node.read((outcome) => {
      if (outcome.kind === "ready") return look(outcome.index);
      const exclusion = this.#ports.exclusion();
      if (exclusion !== null) return request.fail(exclusion);
      // A read changes nothing: asking again is always safe.
      const reason = outcome.reason === "leader-changed" ? "leader-changed" : "no-leader";
      this.#again(request, request.requests.failed(reason), () => this.read(request, look));
    });
  }

  #proposed(write: Sent, outcome: ProposalOutcome<unknown>): void {
    if (outcome.kind === "applied") return write.answer(outcome);
    const { request } = write;
    const { requests, forwardedBy } = request;
    if (outcome.kind === "unknown") return request.fail(requests.unknown("leader-failed"));
    request.underWay = false;
    const { leaderId } = outcome;
    const refusal = outcome.kind === "refused" ? outcome.reason : null;
    if (refusal !== null && !PASSING.has(refusal)) {
      return request.fail(refusal === "invalid" ? write.invalid() : requests.failed(refusal));
    }
    // The node that forwarded it looks for the leader again, not this one.
    if (forwardedBy !== null) return request.fail(requests.failed("not-leader"));
    const exclusion = leaderId === null ? this.#ports.exclusion() : null;
    if (exclusion !== null) return request.fail(exclusion);
    if (refusal === "not-leader" && leaderId !== null && leaderId !== requests.host.nodeId) {
      return this.#forward(write, leaderId);
    }
    const failure = requests.failed(refusal === null ? "leader-changed" : "no-leader");
    this.#again(request, failure, () => this.write(write));
  }

  #forward(write: Sent, leaderId: NodeId): void {
    const { request } = write;
    const ended = ({ outcome, failure, isPassing }: Unanswered<Failure>): void => {
      // It may be in the leader's log: to send it once more could carry it out twice.
      if (outcome === "unknown") return request.fail(failure);
      request.underWay = false;
      if (!isPassing) return request.fail(failure);
      // Who was removed believes in its last leader for a while, which takes nothing from it.
      const exclusion = this.#ports.exclusion();
      if (exclusion !== null) request.fail(exclusion);
      else this.#again(request, failure, () => this.write(write));
    };
    if (write.isIdempotent === true) this.#forwardIdempotent(write, leaderId, ended);
    else this.#ports.forward(write, leaderId, ended);
  }

  /**
   * Reports an unknown outcome as a retryable failure. It also abandons the attempt when another leader is
   * elected, because the connection to a paused or unreachable leader may outlast the request.
   */
  #forwardIdempotent(
    write: Sent,
    leaderId: NodeId,
    ended: (how: Unanswered<Failure>) => void,
  ): void {
    const { request } = write;
    let isPending = true;
    const end = (how: Unanswered<Failure>): void => {
      if (!isPending) return;
      isPending = false;
      ended(how.outcome === "unknown" ? { ...how, outcome: "failed", isPassing: true } : how);
    };
    const checkLeader = (): void => {
      if (!isPending || request.over) return;
      const currentId = this.#node.basicStatus().leaderId;
      if (currentId === null || currentId === leaderId) return this.#ports.later(checkLeader);
      end({
        outcome: "failed",
        failure: request.requests.failed("leader-changed"),
        isPassing: true,
      });
    };
    this.#ports.forward(write, leaderId, end);
    this.#ports.later(checkLeader);
  }

  #again(request: OpenRequest<Failure>, failure: Failure, attempt: () => void): void {
    request.lastFailure = failure;
    this.#ports.later(() => {
      if (!request.over) attempt();
    });
  }
}
