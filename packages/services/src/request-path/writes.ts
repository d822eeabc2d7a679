/**
 * The write path. A write is validated, authenticated, admitted, encoded, dispatched and responded
 * to, in that order. A follower stops after the second step, and forwards the client's request to
 * the leader, which takes it through all steps.
 */
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { Status, RpcError, type Chunks, type Call, type Respond } from "@raftarium/protocol/rpc";
import { ERRORS, type Principal } from "@raftarium/kv";
import { confirmLeadership } from "./confirm-leadership.ts";
import { RequestDispatcher, type RoutedWrite } from "./dispatcher.ts";
import {
  isSessionNotice,
  loggedCommand,
  withSessionOwner,
  type LogIndex,
  type NodeApi,
  type NodeId,
  type ProposalOutcome,
  type SessionPosition,
  type Steps,
  type Term,
} from "@raftarium/node";
import type { RequestDescription } from "./open-request.ts";
import { Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { MembershipService, StateMachineService } from "@raftarium/protocol/machine";
import { NOT_CAUGHT_UP, type LeaderCheck } from "../access-control/guard.ts";
import { AcknowledgedWrites } from "./acknowledged-writes.ts";
import { failed, kvFailure, exclusionErrorOf } from "../base/errors.ts";
import { Forwarder, isMisdirected } from "./forwarding.ts";
import { isForeignSession, sessionPositionOf, sessionErrorOf } from "./session-headers.ts";
import { Rpc, type RpcTracker } from "./request.ts";
import { isSteps } from "./cooperative-scheduler.ts";

/** The result of a write, and the log entry that produced it. */
export interface WriteResult<Result> {
  readonly result: Result;
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * The result of admitting a write: an error if it is rejected, a function that releases what it has
 * reserved, or null if it reserved nothing.
 */
export type AdmissionResult = RpcError | (() => void) | null;

/** What the leader does for a write. */
export type LeaderAction =
  /** Proposes a command for the state machine, or one that opens or closes a session. */
  | { readonly kind: "command" | "session-command"; encode(): Uint8Array }
  /** Confirms its leadership and appends nothing, so the request is idempotent. */
  | { readonly kind: "leader-read" }
  /** Changes the membership. `propose` fails the RPC, or calls `done` or `retry`. */
  | {
      readonly kind: "membership";
      propose(rpc: Rpc, done: (outcome: ProposalOutcome<unknown>) => void, retry: () => void): void;
    };

/** One write, as its service defines it after checking the request's fields. */
export type WriteOperation<O extends DescMessage, Result = unknown> = LeaderAction & {
  readonly method: DescMethodUnary<DescMessage, O>;
  /** True if the response may be large because it contains stored data. */
  readonly mayHaveLargeResponse?: boolean;
  /** Returns true if such a write may be forwarded on the peer stream nonetheless. Defaults to false. */
  mayShareStream?(): boolean;
  /** Describes the write for observers. */
  describe(): Pick<RequestDescription, "description" | "intent">;
  /** Returns true if the applied write is a transaction whose condition held, and false if it did not. */
  txnSucceeded?(result: Result): boolean | undefined;
  /** Decides, before each proposal, whether the write may be proposed at the moment. */
  admit?(): AdmissionResult;
  /**
   * Builds the response, incrementally if it may be large.
   *
   * @param contactedId the node that the client contacted, or null for this node
   */
  toResponse(
    applied: WriteResult<Result>,
    contactedId: NodeId | null,
  ): MessageInitShape<O> | RpcError | Steps<Chunks>;
  /** Calls `send` once a successful response may be sent. By default, it is sent at once. */
  delayResponse?(send: () => void): void;
};

const KEY_WRITES = new Set<object>([KV.method.put, KV.method.deleteRange, KV.method.txn]);
/** The services whose writes may be sent in a session, for deduplication. */
const SERVICES_WITH_SESSIONS = new Set<object>([KV, StateMachineService]);
/**
 * The services whose writes are forwarded as separate gRPC calls. The peer stream closes when either
 * node leaves the cluster.
 */
const SERVICES_WITH_OWN_CALLS = new Set<object>([Cluster, MembershipService, Maintenance]);

/** A write between authentication and its response. */
interface PendingWrite extends RoutedWrite<RpcError, Rpc> {
  ownCall: boolean;
  readonly operation: WriteOperation<DescMessage>;
  principal: Principal;
  readonly position: SessionPosition | null;
  /** Null if the write is authorized when it is applied, or when its response is built. */
  readonly leaderCheck: LeaderCheck | null;
}

type ProposingNode = Pick<
  NodeApi<unknown>,
  | "addressOf"
  | "basicStatus"
  | "configuration"
  | "follow"
  | "propose"
  | "read"
  | "senderTo"
  | "status"
>;

export class WritePath {
  readonly #requests: RpcTracker;
  readonly #node: ProposingNode;
  readonly #proposer: Pick<ProposingNode, "propose">;
  readonly #obstacle: () => RpcError | null;
  readonly #forwarder: Forwarder;
  readonly dispatcher: RequestDispatcher<PendingWrite, RpcError>;
  readonly acknowledged: AcknowledgedWrites;

  /**
   * @param propose replaces the node's own `propose`
   * @param obstacle returns an error while commands have to wait. They get it at their timeout.
   */
  constructor(
    requests: RpcTracker,
    node: ProposingNode,
    propose?: ProposingNode["propose"],
    obstacle = (): RpcError | null => null,
  ) {
    this.#obstacle = obstacle;
    this.#requests = requests;
    this.#node = node;
    this.#proposer = propose === undefined ? node : { propose };
    const { host } = requests;
    this.acknowledged = new AcknowledgedWrites(node, host);
    this.#forwarder = new Forwarder(host, node, (index) => this.acknowledged.record(index));
    this.dispatcher = new RequestDispatcher(node, {
      // During a failover, thousands of requests are due for a retry at once.
      later: (task) =>
        void host.loop.after(host.retryMs, () => requests.scheduler.nowOrLater(task)),
      forward: (write, leaderId, ended) => this.#forwarder.forward(write, leaderId, ended),
      exclusion: () => exclusionErrorOf(node),
    });
  }

  write<O extends DescMessage, Result>(
    operation: WriteOperation<O, Result>,
    call: Call,
    done: Respond<MessageInitShape<O>>,
  ): void {
    const { method, kind, mayHaveLargeResponse = false } = operation;
    const rpc = new Rpc(this.#requests, method, call, done);
    rpc.start(() => ({ ...operation.describe(), write: true }));
    if (rpc.finished) return;
    // If an injected fault has cut the link from the forwarding node, drop the request without
    // responding.
    if (rpc.forwardedBy !== null && this.#requests.host.isCut?.(rpc.forwardedBy) === true) return;

    // 1. Validate.
    if (rpc.forwardedBy !== null && isMisdirected(rpc, this.#node))
      return rpc.fail(this.#requests.failed("not-leader"));
    const position = sessionPositionOf(call.caller);
    if (position instanceof RpcError) return rpc.fail(position);
    if (position !== null && !SERVICES_WITH_SESSIONS.has(method.parent)) {
      const text = `${method.name}: expected no session, got ${position.session}`;
      return rpc.fail(failed(Status.INVALID_ARGUMENT, text));
    }

    // 2. Authenticate. A command's permissions are checked when it is applied.
    const { guard } = this.#requests;
    const { principal } = rpc;
    if (principal instanceof RpcError) return rpc.fail(guard.toArrivalError(principal, call));
    const refusal = KEY_WRITES.has(method) ? guard.authenticator.checkKeyAccess(call) : null;
    if (refusal !== null) return rpc.fail(refusal);

    const write: PendingWrite = {
      request: rpc,
      operation,
      principal,
      position,
      leaderCheck:
        kind === "command" ? guard.createCommandCheck(call) : guard.createLeaderCheck(method, call),
      ownCall: false,
      isIdempotent: kind === "leader-read",
      attempt: () => this.#attempt(write),
    };
    if (mayHaveLargeResponse) rpc.whenWritable(() => this.#attempt(write));
    else this.#attempt(write);
  }

  /** Runs the leader's steps. They are repeated if an attempt cannot have taken effect. */
  #attempt(write: PendingWrite): void {
    const { request: rpc, operation } = write;
    const obstacle = "encode" in operation ? this.#obstacle() : null;
    if (obstacle !== null && rpc.forwardedBy === null)
      return this.dispatcher.retry(rpc, obstacle, () => write.attempt());
    write.ownCall = this.#needsOwnCall(operation);
    if (this.dispatcher.forwardToLeader(write)) return;

    // 3. Admit.
    if (write.leaderCheck !== null && !this.#authorize(write, write.leaderCheck)) return;
    const usesSession = write.position !== null || operation.kind === "session-command";
    if (usesSession && isForeignSession(rpc.call.caller, this.#node))
      return this.#refuse(write, sessionErrorOf({ session: "expired" }));
    const release = operation.admit?.() ?? null;
    if (release instanceof RpcError) return rpc.fail(release);

    // 4. Encode. The rules may have changed while the write waited.
    const { principal } = rpc;
    write.principal = principal instanceof RpcError ? "nobody" : principal;
    const command = "encode" in operation ? this.#toLogged(write, operation.encode()) : null;

    // 5. Dispatch.
    const done = (outcome: ProposalOutcome<unknown>): void => {
      release?.();
      if (outcome.kind === "applied") this.#respond(write, outcome);
      else this.dispatcher.retryOrFail(write, outcome);
    };
    if (command !== null) {
      this.#proposer.propose(command, done, (index, term, describe) =>
        rpc.proposed(index, term, operation.kind === "command" ? describe : undefined),
      );
    } else if (operation.kind === "membership") operation.propose(rpc, done, () => write.attempt());
    else confirmLeadership(this.#node, done);
  }

  /** Returns true if the write may proceed. Otherwise it fails, is retried or is forwarded. */
  #authorize(write: PendingWrite, check: LeaderCheck): boolean {
    const refusal = check();
    if (refusal !== null) this.#refuse(write, refusal);
    return refusal === null;
  }

  /** Only a leader's refusal is final, because another node may have outdated state. */
  #refuse(write: PendingWrite, refusal: RpcError): void {
    const { request: rpc } = write;
    rpc.inFlight = false;
    const { role, leaderId } = this.#node.basicStatus();
    // A candidate must not propose the write either, because it may lead by the end of this turn.
    if (role !== "leader")
      this.dispatcher.retryOrFail(write, { kind: "refused", reason: "not-leader", leaderId });
    else if (refusal === NOT_CAUGHT_UP) this.dispatcher.retry(rpc, refusal, () => write.attempt());
    else rpc.fail(refusal);
  }

  // 6. Respond.
  #respond({ request: rpc, operation, principal }: PendingWrite, applied: WriteResult<unknown>) {
    const { result, index } = applied;
    if (belongsToOtherUser(result, principal)) return rpc.fail(kvFailure(ERRORS.permissionDenied));
    if (rpc.forwardedBy !== null && operation.kind !== "leader-read") rpc.call.setLogIndex?.(index);
    if (operation.kind === "command" && isSessionNotice(result))
      return rpc.fail(sessionErrorOf(result));
    rpc.txnSucceeded = operation.txnSucceeded?.(result);
    const response = operation.toResponse(applied, rpc.forwardedBy);
    if (response instanceof RpcError) rpc.fail(response);
    else if (isSteps<Chunks>(response)) rpc.respondInSteps(response);
    else if (operation.delayResponse === undefined) rpc.succeed(response);
    else operation.delayResponse(() => rpc.succeed(response));
  }

  /** Returns true if the write cannot be forwarded on the stream to the current leader. */
  #needsOwnCall(operation: PendingWrite["operation"]): boolean {
    if (SERVICES_WITH_OWN_CALLS.has(operation.method.parent)) return true;
    if (operation.mayHaveLargeResponse !== true) return false;
    const { leaderId } = this.#node.basicStatus();
    return leaderId === null || operation.mayShareStream?.() !== true;
  }

  /** Prefixes a command with its principal and its position in a session. */
  #toLogged({ operation, principal, position }: PendingWrite, command: Uint8Array): Uint8Array {
    const user = typeof principal === "object" ? principal.name : "";
    if (operation.kind === "session-command") return withSessionOwner(user, command);
    const signed = this.#requests.authenticator.attachPrincipal(principal, command);
    if (!SERVICES_WITH_SESSIONS.has(operation.method.parent)) return signed;
    return withSessionOwner(position === null ? "" : user, loggedCommand(signed, position));
  }

  unreachable(nodeId: NodeId): void {
    this.#forwarder.unreachable(nodeId);
  }

  close(): void {
    this.#forwarder.close();
    this.acknowledged.close();
  }
}

/** Returns true if a deduplicated write's cached result belongs to a different user. */
function belongsToOtherUser(result: unknown, principal: Principal): boolean {
  const owner = (result as { readonly askedBy?: string } | null)?.askedBy;
  return owner !== undefined && (typeof principal === "string" || principal.name !== owner);
}
