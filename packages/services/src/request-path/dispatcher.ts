/**
 * Dispatches a client request until it has a response: reads locally, forwards a write to the
 * leader, retries while there is no leader, or fails. A write is retried only if the last
 * attempt cannot have taken effect, or if the write is idempotent.
 */
import type { LogIndex, NodeId, ProposalRefusal } from "@raftarium/raft";
import type { NodeApi, ProposalOutcome } from "@raftarium/node";
import type { FailureReason, OpenRequest, RequestEnd } from "./open-request.ts";

/** What the dispatcher needs to know to route a write. */
export interface RoutedWrite<Failure, Request = OpenRequest<Failure>> {
  readonly request: Request;
  /**
   * If true, the write is first proposed locally, and forwarded as a separate call only if that is
   * rejected.
   */
  readonly ownCall: boolean;
  /** True if the request may be forwarded again after an unknown outcome, as a lease renewal may. */
  readonly isIdempotent?: boolean;
  /**
   * Makes an attempt: calls `forwardToLeader`, and proposes the write if that returns false. The
   * dispatcher calls it for each retry.
   */
  attempt(): void;
}

/** The failure of a write that was forwarded to the leader, or that could not be forwarded. */
export interface ForwardFailure<Failure> {
  readonly outcome: Exclude<RequestEnd["outcome"], "ok">;
  readonly failure: Failure;
  /** True if a retry may succeed, on another node or on the same node later. */
  readonly isRetryable: boolean;
}

export interface DispatcherPorts<Sent, Failure> {
  /** Runs `task` after RETRY_MS. */
  later(task: () => void): void;
  /**
   * Forwards a write to the leader at most once and relays the response to the client. If there is
   * no response, `onFailure` is called at most once.
   */
  forward(
    write: Sent,
    leaderId: NodeId,
    onFailure: (result: ForwardFailure<Failure>) => void,
  ): void;
  /** Returns the error to send if this node is excluded from the cluster, and null otherwise. */
  exclusion(): Failure | null;
}

/** Rejections after which a retry may succeed, on another leader or on the same one later. */
const RETRYABLE: ReadonlySet<ProposalRefusal> = new Set(["not-leader", "transferring"]);

export class RequestDispatcher<Sent extends RoutedWrite<Failure>, Failure> {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus" | "read">;
  readonly #ports: DispatcherPorts<Sent, Failure>;

  constructor(
    node: Pick<NodeApi<unknown>, "basicStatus" | "read">,
    ports: DispatcherPorts<Sent, Failure>,
  ) {
    this.#node = node;
    this.#ports = ports;
  }

  /**
   * Forwards the write if another node is the leader. Otherwise returns false, and the caller must
   * propose the write and pass any outcome but `applied` to `retryOrFail`.
   */
  forwardToLeader(write: Sent): boolean {
    const { request, ownCall } = write;
    request.isWrite = true;
    const { id, leaderId } = this.#node.basicStatus();
    const isLeaderRemote = leaderId !== null && leaderId !== id;
    if (isLeaderRemote && !ownCall && request.forwardedBy === null) {
      this.#forward(write, leaderId);
      return true;
    }
    request.inFlight = true;
    return false;
  }

  /** Calls `execute` once this node's state is recent enough for a linearizable read. */
  read(request: OpenRequest<Failure>, execute: (index: LogIndex) => void): void {
    this.#node.read((outcome) => {
      if (outcome.kind === "ready") return execute(outcome.index);
      const exclusion = this.#ports.exclusion();
      if (exclusion !== null) return request.fail(exclusion);
      let reason: FailureReason = outcome.reason === "not-leader" ? "no-leader" : outcome.reason;
      // The core also reports `no-leader` when its leader did not respond in time.
      if (outcome.reason === "no-leader" && outcome.leaderId !== null) reason = "timed-out";
      // A read has no side effects, so it is always safe to retry.
      this.retry(request, request.requests.failed(reason), () => this.read(request, execute));
    });
  }

  /** Handles a local proposal that was not applied. */
  retryOrFail(write: Sent, outcome: Exclude<ProposalOutcome<unknown>, { kind: "applied" }>): void {
    const { request } = write;
    const { requests, forwardedBy } = request;
    if (outcome.kind === "unknown") return request.fail(requests.unknown("leader-failed"));
    request.inFlight = false;
    const { leaderId } = outcome;
    const refusal = outcome.kind === "refused" ? outcome.reason : null;
    if (outcome.kind === "refused" && !RETRYABLE.has(outcome.reason))
      return request.fail(requests.failed(outcome.reason, outcome.explanation));
    // A forwarded write is retried by the node that forwarded it, not by this one.
    if (forwardedBy !== null) return request.fail(requests.failed("not-leader"));
    const exclusion = leaderId === null ? this.#ports.exclusion() : null;
    if (exclusion !== null) return request.fail(exclusion);
    if (refusal === "not-leader" && leaderId !== null && leaderId !== requests.host.nodeId) {
      return this.#forward(write, leaderId);
    }
    const failure = requests.failed(refusal === null ? "leader-changed" : "no-leader");
    this.retry(request, failure, () => write.attempt());
  }

  /** Sends the write to the leader, and retries a failure only if the write had no effect. */
  #forward(write: Sent, leaderId: NodeId): void {
    const { request } = write;
    const onFailure = ({ outcome, failure, isRetryable }: ForwardFailure<Failure>): void => {
      // The write may be in the leader's log, so sending it again could apply it twice.
      if (outcome === "unknown") return request.fail(failure);
      request.inFlight = false;
      if (!isRetryable) return request.fail(failure);
      // A removed node still knows its last leader for a while, but that leader rejects its
      // requests.
      const exclusion = this.#ports.exclusion();
      if (exclusion !== null) request.fail(exclusion);
      else this.retry(request, failure, () => write.attempt());
    };
    if (write.isIdempotent === true) this.#forwardIdempotent(write, leaderId, onFailure);
    else this.#ports.forward(write, leaderId, onFailure);
  }

  /**
   * Forwards an idempotent write, reporting an unknown outcome as a retryable failure. The attempt
   * is abandoned when another leader is elected, because the connection to a paused or unreachable
   * leader may stay open until the request times out.
   */
  #forwardIdempotent(
    write: Sent,
    leaderId: NodeId,
    onFailure: (result: ForwardFailure<Failure>) => void,
  ): void {
    const { request } = write;
    let isPending = true;
    const end = (result: ForwardFailure<Failure>): void => {
      if (!isPending) return;
      isPending = false;
      onFailure(
        result.outcome === "unknown" ? { ...result, outcome: "failed", isRetryable: true } : result,
      );
    };
    const checkLeader = (): void => {
      if (!isPending || request.over) return;
      const currentId = this.#node.basicStatus().leaderId;
      if (currentId === null || currentId === leaderId) return this.#ports.later(checkLeader);
      end({
        outcome: "failed",
        failure: request.requests.failed("leader-changed"),
        isRetryable: true,
      });
    };
    this.#ports.forward(write, leaderId, end);
    this.#ports.later(checkLeader);
  }

  /** Repeats an attempt later. The request gets `failure` if it times out first. */
  retry(request: OpenRequest<Failure>, failure: Failure, attempt: () => void): void {
    request.lastFailure = failure;
    this.#ports.later(() => {
      // A canceled request ends now, so that observers need not wait for its deadline.
      if (request.over) request.fail(failure);
      else attempt();
    });
  }
}
