/** Who a call is from, whichever way it came, and whether they may do what they ask for. */
import { timingSafeEqual } from "node:crypto";
import { status as Status } from "@grpc/grpc-js";
import { ERRORS, type Asked, type Asker, type KvMachine, type User } from "@raftarium/kv";
import { OPERATOR_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { StatusError, type Call, type Caller } from "@raftarium/grpc";
import { failed, kvFailure } from "../base/errors.ts";
import type { JsonTokens } from "./jwt.ts";
import { Tokens } from "./tokens.ts";

/** As much of a call as says who asks. */
export type AskingCall = Pick<Call, "caller">;

export interface AskersOptions {
  /** What the playground that started this node shows: it may do everything. Left out: there is none. */
  readonly operatorKey?: string | undefined;
  /** Tokens that others can check. Left out: the nodes' own. */
  readonly jwt?: JsonTokens | undefined;
  /** The user that a client's certificate names. Left out: none does. */
  readonly certifiedName?: ((call: AskingCall) => string | undefined) | undefined;
}

const INVALID_TOKEN = failed(Status.UNAUTHENTICATED, "etcdserver: invalid auth token");

export class Askers {
  readonly tokens: Tokens;
  readonly #machine: Pick<KvMachine, "users" | "refusal" | "from"> | null;
  readonly #options: AskersOptions;
  /** Whoever began a call has it to its end, though its token grows old. */
  readonly #known = new WeakMap<Caller, Asker>();

  /** @param machine null: it knows no users, and everybody may do everything */
  constructor(
    machine: Pick<KvMachine, "users" | "refusal" | "from"> | null,
    options: AskersOptions = {},
  ) {
    this.#machine = machine;
    this.#options = options;
    this.tokens = new Tokens(() => machine!.users());
  }

  of(call: AskingCall): Asker | StatusError {
    if (this.#machine?.users().isEnabled !== true) return "nobody";
    const known = this.#known.get(call.caller);
    if (known !== undefined) return known;
    const asker = this.#find(call);
    if (!(asker instanceof StatusError)) this.#known.set(call.caller, asker);
    return asker;
  }

  /** null: they may. */
  refusal(call: AskingCall, asked: Asked): StatusError | null {
    const asker = this.of(call);
    return asker instanceof StatusError ? asker : this.refusalFor(asker, asked);
  }

  /**
   * Returns the principal whose permissions decide whether the call's open watches continue. They
   * outlive a password change, as in etcd. Returns null if the client has to authenticate again.
   */
  ofOpenWatches(call: AskingCall): Asker | null {
    const users = this.#machine?.users();
    if (users?.isEnabled !== true) return "nobody";
    const asker = this.of(call);
    if (asker instanceof StatusError || asker === "nobody") return null;
    // A deleted user cannot log in again, so the permission check cancels the watches.
    if (asker === "cluster" || users.get(asker.name) === undefined) return asker;
    return users.ownerOf(asker) ?? null;
  }

  /** Returns null if the principal has the permission. */
  refusalFor(asker: Asker, asked: Asked): StatusError | null {
    const refused = this.#machine?.refusal(asker, asked) ?? null;
    return refused === null ? null : kvFailure(refused);
  }

  /** A command as the log needs it. */
  from(asker: Asker, command: Uint8Array): Uint8Array {
    return this.#machine?.from(asker, command) ?? command;
  }

  /** For a client that has logged in. @throws StatusError if this node may only check tokens */
  tokenFor(user: User): string {
    const { jwt } = this.#options;
    if (jwt === undefined) return this.tokens.sign(user);
    return jwt.sign({ username: user.name, revision: this.#machine!.users().revision });
  }

  /** For the node that a call is passed on to; undefined: nobody said who they are. */
  tokenOf(call: AskingCall): string | undefined {
    const asker = this.of(call);
    // This node may not know yet that there are rights.
    if (asker instanceof StatusError || asker === "nobody") return tokenIn(call);
    return this.tokens.sign(asker);
  }

  #find(call: AskingCall): Asker | StatusError {
    const token = tokenIn(call);
    const { operatorKey, certifiedName, jwt } = this.#options;
    const users = this.#machine!.users();
    if (token !== undefined) {
      const claims = jwt?.read(token) ?? null;
      if (claims === null) return this.tokens.read(token) ?? INVALID_TOKEN;
      if (claims.revision < users.revision) return kvFailure(ERRORS.oldLogin);
      return users.get(claims.username) ?? INVALID_TOKEN;
    }
    const shown = call.caller.header(OPERATOR_HEADER);
    if (operatorKey !== undefined && isEqual(shown ?? "", operatorKey)) return "cluster";
    return users.get(certifiedName?.(call) ?? "") ?? "nobody";
  }
}

/**
 * etcd's gRPC clients send one header, those of its JSON gateway the other. Python's etcd3 sends it twice,
 * which node:http2 joins.
 */
function tokenIn({ caller }: AskingCall): string | undefined {
  const token = caller.header(TOKEN_HEADER) ?? caller.header("authorization");
  return token?.replace(/^Bearer |,.*$/gi, "");
}

function isEqual(given: string, expected: string): boolean {
  const [left, right] = [Buffer.from(given), Buffer.from(expected)];
  return left.length === right.length && timingSafeEqual(left, right);
}
