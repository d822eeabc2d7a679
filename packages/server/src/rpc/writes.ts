/**
 * The write path: a write is proposed locally on the leader, and forwarded to the leader otherwise.
 */
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { ERRORS, type GuardedRequest, type Principal } from "@raftarium/kv";
import {
  RequestDispatcher,
  RETRY_MS,
  isSessionNotice,
  loggedCommand,
  ownedBy,
} from "@raftarium/node";
import type { LogIndex, NodeApi, NodeId, ProposalOutcome, Steps, Term } from "@raftarium/node";
import type { CommandIntent } from "@raftarium/observer";
import { StatusError, type Chunks, type Call, type Respond } from "@raftarium/grpc";
import { AcknowledgedWrites } from "./acknowledged-writes.ts";
import { failed, failureOf, kvFailure, exclusionErrorOf } from "../base/errors.ts";
import { Forwarder } from "./forwarding.ts";
import { sessionPositionOf, sessionErrorOf } from "./session-headers.ts";
import { Request, type Requests, type ServedAttempts, type ServedWrite } from "./request.ts";

type OnOutcome<Result> = (outcome: ProposalOutcome<Result>) => void;
type OnAccepted = (index: LogIndex, term: Term) => void;

/** Defines how one kind of write is proposed, described and responded to. */
export interface WriteKind<I extends DescMessage, O extends DescMessage, Result = unknown> {
  readonly method: DescMethodUnary<I, O>;
  /**
   * Overrides the default behavior of proposing the command to Raft. `hasEnded` returns true once
   * the request is abandoned.
   */
  propose?(done: OnOutcome<Result>, onAccepted: OnAccepted, hasEnded: () => boolean): void;
  /** True if the request appends nothing to the log and may be sent again after an unknown outcome. */
  readonly isIdempotent?: true;
  /**
   * True if the commands open or close sessions. By default, commands are for the state machine.
   */
  readonly isForSessions?: true;
  /** True if the write may be sent in a session, for deduplication. */
  readonly takesSession?: true;
  /**
   * Returns the permission to check before responding. By default, permissions are checked only
   * when the command is applied.
   */
  permission?(message: MessageShape<I>): GuardedRequest;
  /** Returns an error if the write must not be proposed at the moment, and null otherwise. */
  precheck?(message: MessageShape<I>): StatusError | null;
  /**
   * Runs after `precheck`, for a write that holds a resource until its outcome. Returns an error, or
   * a callback that wraps `done`.
   */
  admit?(call: Call<MessageShape<I>>, done: OnOutcome<unknown>): OnOutcome<unknown> | StatusError;
  describe(command: Uint8Array): string;
  /**
   * Returns the command's intended effect on keys, for observers. Omitted if there is none or it is
   * unknown.
   */
  intent?(command: Uint8Array): CommandIntent | undefined;
  /**
   * Returns true if the response may be large because it contains stored data. Defaults to false.
   */
  mayHaveLargeResponse?(request: MessageShape<I>): boolean;
  /**
   * Forwards the write as a separate gRPC call. By default it uses the peer stream, which closes
   * when either node leaves the cluster.
   */
  readonly ownCall?: true;
  /**
   * Returns the error for a proposal that the core rejects as invalid. Defaults to a generic error.
   */
  invalidError?(): StatusError;
  /**
   * Builds the response or the error from the state machine's result, incrementally if it may be
   * large.
   *
   * @param contactedId the node that the client contacted, or null for this node
   */
  toResponse(
    result: Result,
    index: LogIndex,
    term: Term,
    contactedId: NodeId | null,
  ): MessageInitShape<O> | StatusError | Steps<Chunks>;
}

type WriteApi = Pick<
  NodeApi<unknown>,
  "addressOf" | "basicStatus" | "configuration" | "follow" | "propose" | "read" | "status"
>;

export class Writes {
  readonly #requests: Requests;
  readonly #propose: WriteApi["propose"];
  readonly #forwarder: Forwarder;
  readonly dispatcher: ServedAttempts;
  readonly acknowledged: AcknowledgedWrites;

  constructor(requests: Requests, node: WriteApi, propose?: WriteApi["propose"]) {
    this.#requests = requests;
    this.#propose =
      propose ?? ((command, done, onAccepted) => node.propose(command, done, onAccepted));
    this.acknowledged = new AcknowledgedWrites(node, requests.host.requestTimeoutMs);
    const forwarder = new Forwarder(
      requests.host,
      // A removed member's address is the empty string.
      (nodeId) => node.addressOf(nodeId) || undefined,
      (index) => this.acknowledged.record(index),
    );
    this.#forwarder = forwarder;
    this.dispatcher = new RequestDispatcher(node, {
      later: (task) => void setTimeout(task, RETRY_MS),
      forward: (write, leaderId, ended) => forwarder.forward(write, leaderId, ended),
      exclusion: () => exclusionErrorOf(node),
    });
  }

  /**
   * Executes a write. If another node is the leader, the call's original request is forwarded to
   * it.
   *
   * @param command the command, or a function that encodes it, which spares a follower that work
   */
  write<I extends DescMessage, O extends DescMessage>(
    kind: WriteKind<I, O>,
    command: Uint8Array | (() => Uint8Array),
    call: Call<MessageShape<I>>,
    done: Respond<MessageInitShape<O>>,
  ): void {
    const request = new Request(this.#requests, kind.method, call, done);
    let encoded = command;
    const encode = (): Uint8Array =>
      (encoded = typeof encoded === "function" ? encoded() : encoded);
    request.start(() => {
      const intent = kind.intent?.(encode());
      const description = { description: kind.describe(encode()), write: true };
      return intent === undefined ? description : { ...description, intent };
    });
    if (request.finished) return;
    const source = request.forwardedBy;
    // If an injected fault has cut the link from the forwarding node, drop the request without
    // responding.
    if (source !== null && this.#requests.host.isCut?.(source) === true) return;
    const position = sessionPositionOf(call.caller);
    if (position instanceof StatusError) return request.fail(position);
    if (position !== null && kind.takesSession !== true) {
      const text = `${kind.method.name}: expected no session, got ${position.session}`;
      return request.fail(failed(Status.INVALID_ARGUMENT, text));
    }
    const { principal } = request;
    if (principal instanceof StatusError) return request.fail(principal);
    const usesSession = kind.isForSessions === true || position !== null;
    const owner = usesSession && typeof principal === "object" ? principal.name : "";
    const toLogged = (): Uint8Array => {
      const signed =
        kind.isForSessions === true
          ? encode()
          : this.#requests.authenticator.attachPrincipal(principal, encode());
      return ownedBy(owner, kind.takesSession === true ? loggedCommand(signed, position) : signed);
    };
    const isLarge = kind.mayHaveLargeResponse?.(call.request) === true;
    const write = this.#writeOf(kind, toLogged, call, request, isLarge, principal);
    if (isLarge) request.whenWritable(() => this.dispatcher.write(write));
    else this.dispatcher.write(write);
  }

  unreachable(nodeId: NodeId): void {
    this.#forwarder.unreachable(nodeId);
  }

  close(): void {
    this.#forwarder.close();
    this.acknowledged.close();
  }

  #writeOf<I extends DescMessage, O extends DescMessage>(
    kind: WriteKind<I, O>,
    toLogged: () => Uint8Array,
    call: Call<MessageShape<I>>,
    request: Request,
    isLarge: boolean,
    principal: Principal,
  ): ServedWrite {
    const message = call.request;
    const isIdempotent = kind.isIdempotent === true;
    const onAccepted: OnAccepted = (index, term) => request.proposed(index, term);
    return {
      request,
      method: kind.method,
      message,
      isIdempotent,
      // Forward the request as a separate gRPC call if its response may be large, because on the
      // peer stream that response would delay Raft's messages.
      ownCall: kind.ownCall ?? isLarge,
      propose: (done) => {
        const admitted = kind.precheck?.(message) ?? kind.admit?.(call, done) ?? done;
        if (admitted instanceof StatusError) request.fail(admitted);
        else if (kind.propose === undefined) this.#propose(toLogged(), admitted, onAccepted);
        else kind.propose(admitted, onAccepted, () => request.over);
      },
      respondApplied({ result, index, term }) {
        const required = kind.permission?.(message);
        const refused = belongsToOtherUser(result, principal)
          ? kvFailure(ERRORS.permissionDenied)
          : required === undefined
            ? null
            : request.authorize(required);
        if (refused !== null) return request.fail(refused);
        const response =
          kind.takesSession === true && isSessionNotice(result)
            ? sessionErrorOf(result)
            : kind.toResponse(result, index, term, request.forwardedBy);
        if (request.forwardedBy !== null && !isIdempotent) call.setLogIndex?.(index);
        request.respond(response);
      },
      invalid: () => kind.invalidError?.() ?? failureOf("invalid"),
    };
  }
}

/** Returns true if a deduplicated write's cached result belongs to a different user. */
function belongsToOtherUser(result: unknown, principal: Principal): boolean {
  const owner = (result as { readonly askedBy?: string } | null)?.askedBy;
  return owner !== undefined && (typeof principal === "string" || principal.name !== owner);
}
