/** Writes: proposed here, or forwarded to the leader once it is known. */
import type {
  DescMessage,
  DescMethodUnary,
  MessageInitShape,
  MessageShape,
} from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { ERRORS, type Asked, type Asker } from "@raftarium/kv";
import { Attempts, RETRY_MS, isSessionNotice, loggedCommand, ownedBy } from "@raftarium/node";
import type { LogIndex, NodeApi, NodeId, ProposalOutcome, Steps, Term } from "@raftarium/node";
import type { CommandIntent } from "@raftarium/observer";
import { StatusError, type Pieces, type Call, type Respond } from "@raftarium/grpc";
import { AcknowledgedWrites } from "./acknowledged-writes.ts";
import { failed, failureOf, kvFailure, removalOf } from "../base/errors.ts";
import { Forwarder } from "./forwarding.ts";
import { positionOf, refusalBySession } from "./session-headers.ts";
import { Request, type Requests, type ServedAttempts, type ServedWrite } from "./request.ts";

type OnOutcome<Result> = (outcome: ProposalOutcome<Result>) => void;
type OnAccepted = (index: LogIndex, term: Term) => void;

/** One kind of write: how it is proposed, described and answered. */
export interface WriteKind<I extends DescMessage, O extends DescMessage, Result = unknown> {
  readonly method: DescMethodUnary<I, O>;
  /** Left out: the command is proposed. `isOver`: nobody waits for the answer any more. */
  propose?(done: OnOutcome<Result>, onAccepted: OnAccepted, isOver: () => boolean): void;
  /** True if the request appends nothing to the log and may be sent again after an unknown outcome. */
  readonly isIdempotent?: true;
  /** Its commands are about sessions. Left out: they are the state machine's own. */
  readonly isForSessions?: true;
  /** Its commands may belong to a session. Left out: they can't. */
  readonly takesSession?: true;
  /** What its client needs the right to when it is answered. Left out: what the command does. */
  asks?(message: MessageShape<I>): Asked;
  /** Why it must not get into the log now. Left out: it may. */
  refusal?(message: MessageShape<I>): StatusError | null;
  describe(command: Uint8Array): string;
  /** What it is to do to keys. Left out: nothing, or nobody knows. */
  intent?(command: Uint8Array): CommandIntent | undefined;
  /** The answer may be large because it contains stored data. Left out: it never is. */
  isAnswerLarge?(request: MessageShape<I>): boolean;
  /**
   * Forwarded as a call of its own. Left out: on the stream between the nodes, which ends if one of
   * them leaves the cluster.
   */
  readonly ownCall?: true;
  /** The error if the core finds that the command makes no sense now. Left out: a general one. */
  invalid?(): StatusError;
  /**
   * The answer, or why the state machine refused; in steps where it may be large.
   *
   * @param askedId the node that the client asked; null: this one
   */
  answer(
    result: Result,
    index: LogIndex,
    term: Term,
    askedId: NodeId | null,
  ): MessageInitShape<O> | StatusError | Steps<Pieces>;
}

type WriteApi = Pick<
  NodeApi<unknown>,
  "basicStatus" | "configuration" | "follow" | "propose" | "read" | "status"
>;

export class Writes {
  readonly #requests: Requests;
  readonly #node: WriteApi;
  readonly #forwarder: Forwarder;
  readonly attempts: ServedAttempts;
  readonly acknowledged: AcknowledgedWrites;

  constructor(requests: Requests, node: WriteApi) {
    this.#requests = requests;
    this.#node = node;
    this.acknowledged = new AcknowledgedWrites(node, requests.host.requestTimeoutMs);
    const forwarder = new Forwarder(
      requests.host,
      // Of a member that is gone it is "".
      (nodeId) => node.configuration().addresses[nodeId] || undefined,
      (index) => this.acknowledged.record(index),
    );
    this.#forwarder = forwarder;
    this.attempts = new Attempts(node, {
      later: (task) => void setTimeout(task, RETRY_MS),
      forward: (write, leaderId, ended) => forwarder.forward(write, leaderId, ended),
      exclusion: () => removalOf(node),
    });
  }

  /** `call`'s request is sent on as it is if another node leads. */
  write<I extends DescMessage, O extends DescMessage>(
    kind: WriteKind<I, O>,
    command: Uint8Array,
    call: Call<MessageShape<I>>,
    done: Respond<MessageInitShape<O>>,
  ): void {
    const request = new Request(this.#requests, kind.method, call, done);
    request.start(() => {
      const intent = kind.intent?.(command);
      const facts = { description: kind.describe(command), write: true };
      return intent === undefined ? facts : { ...facts, intent };
    });
    if (request.finished) return;
    const source = request.forwardedBy;
    // The link is cut, so the request does not arrive, and its sender learns nothing.
    if (source !== null && this.#requests.host.isCut?.(source) === true) return;
    const position = positionOf(call.caller);
    if (position instanceof StatusError) return request.fail(position);
    if (position !== null && kind.takesSession !== true) {
      const text = `${kind.method.name}: expected no session, got ${position.session}`;
      return request.fail(failed(Status.INVALID_ARGUMENT, text));
    }
    const { asker } = request;
    if (asker instanceof StatusError) return request.fail(asker);
    const signed =
      kind.isForSessions === true ? command : this.#requests.askers.from(asker, command);
    const logged = kind.takesSession === true ? loggedCommand(signed, position) : signed;
    const isOfSession = kind.isForSessions === true || position !== null;
    const owner = isOfSession && typeof asker === "object" ? asker.name : "";
    const isLarge = kind.isAnswerLarge?.(call.request) === true;
    const write = this.#writeOf(kind, ownedBy(owner, logged), call, request, isLarge, asker);
    if (isLarge) request.whenRoom(() => this.attempts.write(write));
    else this.attempts.write(write);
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
    command: Uint8Array,
    call: Call<MessageShape<I>>,
    request: Request,
    isLarge: boolean,
    asker: Asker,
  ): ServedWrite {
    const message = call.request;
    const isIdempotent = kind.isIdempotent === true;
    const onAccepted: OnAccepted = (index, term) => request.proposed(index, term);
    return {
      request,
      method: kind.method,
      message,
      isIdempotent,
      // A large answer would hold up Raft's messages.
      ownCall: kind.ownCall ?? isLarge,
      propose: (done) => {
        const refusal = kind.refusal?.(message) ?? null;
        if (refusal !== null) request.fail(refusal);
        else if (kind.propose === undefined) this.#node.propose(command, done, onAccepted);
        else kind.propose(done, onAccepted, () => request.over);
      },
      answer({ result, index, term }) {
        const asked = kind.asks?.(message);
        const refused = isOthers(result, asker)
          ? kvFailure(ERRORS.permissionDenied)
          : asked === undefined
            ? null
            : request.refusal(asked);
        if (refused !== null) return request.fail(refused);
        const answer =
          kind.takesSession === true && isSessionNotice(result)
            ? refusalBySession(result)
            : kind.answer(result, index, term, request.forwardedBy);
        if (request.forwardedBy !== null && !isIdempotent) call.setLogIndex?.(index);
        request.answer(answer);
      },
      invalid: () => kind.invalid?.() ?? failureOf("invalid"),
    };
  }
}

/** A write that comes again in its session has the answer of the first time, which may be another user's. */
function isOthers(result: unknown, asker: Asker): boolean {
  const owner = (result as { readonly askedBy?: string } | null)?.askedBy;
  return owner !== undefined && (typeof asker === "string" || asker.name !== owner);
}
