/** etcdserverpb.Auth: users and their rights, which are a part of the replicated state, and logging in. */
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  type MessageInitShape,
  type MessageShape,
} from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { ERRORS, encodeCommand, type Asked, type KvResult } from "@raftarium/kv";
import { Auth } from "@raftarium/protocol/etcd";
import {
  StatusError,
  toStatusError,
  type ServiceHandlers,
  type Respond,
  type UnaryHandler,
} from "@raftarium/protocol/grpc";
import { headerToWire } from "@raftarium/protocol/kv";
import { Passwords, isHash } from "../rights/passwords.ts";
import { COMMANDS, permissionToWire, type Asking, type Change } from "./auth-commands.ts";
import { failed, failureOf, kvFailure } from "./failure.ts";
import { InnerCall } from "./inner-call.ts";
import type { KvServiceParts } from "./kv-service.ts";
import { refusalWithoutLeases } from "./lease-service.ts";
import { notServed } from "./not-served.ts";
import type { ResponseHeaders } from "./response-headers.ts";
import type { WriteKind } from "./writes.ts";

const NOT_ENABLED = failed(Status.FAILED_PRECONDITION, "etcdserver: authentication is not enabled");
const WRONG_PASSWORD = failed(
  Status.INVALID_ARGUMENT,
  "etcdserver: authentication failed, invalid user ID or password",
);

const ROOT: Asked = { kind: "root" };

type Implementation = ServiceHandlers<typeof Auth>;

export class AuthService {
  readonly handlers: Implementation;
  readonly #parts: KvServiceParts;
  readonly #passwords = new Passwords();

  constructor(parts: KvServiceParts) {
    this.#parts = parts;
    const { method } = Auth;
    const changes = Object.fromEntries(
      (Object.keys(COMMANDS) as Change[]).map((name) => [name, this.#change(name)]),
    ) as unknown as Pick<Implementation, Change>;
    this.handlers = {
      ...changes,
      userAdd: this.#hashing(method.userAdd, changes.userAdd),
      userChangePassword: this.#hashing(method.userChangePassword, changes.userChangePassword),
      authStatus: this.#read(method.authStatus, { kind: "anybody" }, () => {
        const { isEnabled: enabled, revision } = this.#users;
        return { enabled, authRevision: BigInt(revision) };
      }),
      // The token that comes with it may be too old: that is why they ask.
      authenticate: this.#read(method.authenticate, null, (request) => this.#logIn(request)),
      userList: this.#read(method.userList, ROOT, () => ({ users: this.#users.names() })),
      roleList: this.#read(method.roleList, ROOT, () => ({ roles: this.#users.roles() })),
      userGet: this.#read(
        method.userGet,
        ({ name }) => ({ kind: "user-roles", name }),
        ({ name }) => {
          const user = this.#users.get(name);
          return user === undefined ? kvFailure(ERRORS.userNotFound) : { roles: [...user.roles] };
        },
      ),
      roleGet: this.#read(
        method.roleGet,
        ({ role }) => ({ kind: "role-rights", name: role }),
        ({ role }) => {
          const permissions = this.#users.permissionsOf(role);
          if (permissions === undefined) return kvFailure(ERRORS.roleNotFound);
          return { perm: permissions.map(permissionToWire) };
        },
      ),
    };
  }

  get #users() {
    return this.#parts.hosted.machine.users();
  }

  #change(name: Change): UnaryHandler<never, object> {
    const { hosted, host, headers, writes } = this.#parts;
    const kind: WriteKind<DescMessage, DescMessage, KvResult> = {
      method: Auth.method[name],
      describe: (command) => hosted.machine.describe(command),
      refusal: () => refusalWithoutLeases(hosted, host),
      answer(result, _index, term, askedId) {
        if (!result.ok) return kvFailure(result);
        return { header: headerToWire(result.response.revision, headers.inTerm(term, askedId)) };
      },
    };
    const commandOf = COMMANDS[name] as (request: never) => ReturnType<(typeof COMMANDS)[Change]>;
    return (call, done) => {
      const command = encodeCommand({ kind: "users", ...commandOf(call.request) });
      const isTooLarge = command.length > hosted.limits.requestBytesMax;
      if (isTooLarge) return done(kvFailure(ERRORS.requestTooLarge));
      writes.write(kind, command, call, done);
    };
  }

  #read<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    asks: Asked | null | ((request: MessageShape<I>) => Asked),
    answer: (request: MessageShape<I>) => object | Promise<object>,
  ): UnaryHandler<MessageShape<I>, MessageInitShape<O>> {
    const { reads } = this.#parts;
    const isLogin = method.name === Auth.method.authenticate.name;
    const describe = (): string => (isLogin ? "log in" : "look up users and roles");
    return (call, done) => {
      const { request } = call;
      const look = () => {
        const found = answer(request);
        return found instanceof Promise
          ? found.then((later) => this.#withHeader(later))
          : this.#withHeader(found);
      };
      const asked = typeof asks === "function" ? asks(request) : asks;
      const read = { method, asks: asked, serializable: false, describe, look };
      reads.read(read, call, done as Respond<object>);
    };
  }

  #withHeader(found: object): object {
    const { headers, hosted } = this.#parts;
    if (found instanceof StatusError) return found;
    return { header: headerToWire(hosted.machine.stats().revision, headers.now()), ...found };
  }

  /** The user may be changed while the password is looked at: then it is looked at again. */
  async #logIn({ name, password }: Asking<"authenticate">): Promise<object> {
    for (;;) {
      if (!this.#users.isEnabled) return NOT_ENABLED;
      if (this.#passwords.isBusy) return failureOf("overloaded");
      const user = this.#users.get(name);
      const fits = await this.#passwords.fits(password, user?.password ?? "");
      if (this.#users.get(name)?.since !== user?.since || !this.#users.isEnabled) continue;
      if (!fits || user === undefined) return WRONG_PASSWORD;
      return { token: this.#parts.requests.askers.tokenFor(user) };
    }
  }

  /** What is passed on, replicated and kept is the hash: the password itself goes no further. */
  #hashing<I extends DescMessage, O>(
    { input }: DescMethodUnary<I>,
    handle: UnaryHandler<MessageShape<I>, O>,
  ): UnaryHandler<MessageShape<I>, O> {
    return (call, done) => {
      // A new message, or the one that came would be passed on.
      const request = call.request as unknown as WithPassword;
      const { $typeName: _, password, hashedPassword, ...facts } = request;
      // Another node has made it.
      if (password === "" && isHash(hashedPassword)) return handle(call, done);
      if (this.#passwords.isBusy) return done(failureOf("overloaded"));
      const goOn = (hash: string): void => {
        const hashed = create(input, { ...facts, hashedPassword: hash } as never);
        const inner = new InnerCall(hashed, call);
        handle(inner, (error, answer) => {
          done(error, answer);
          inner.end();
        });
      };
      void this.#passwords
        .hash(password)
        .then(goOn, (error: unknown) => done(toStatusError(error)));
    };
  }
}

/** What a client hears of a cluster that can't have users: it goes on without logging in. */
export function withoutUsers(
  headers: ResponseHeaders,
  reason: string,
): ServiceHandlers<typeof Auth> {
  return {
    ...notServed(Auth, reason),
    authStatus(_call, done) {
      done(null, { header: headerToWire(0, headers.now()), enabled: false, authRevision: 1n });
    },
    authenticate: (_call, done) => done(NOT_ENABLED),
  };
}

interface WithPassword {
  readonly $typeName: string;
  readonly password: string;
  readonly hashedPassword: string;
}
