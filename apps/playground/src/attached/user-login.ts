/** The login of `attach --user`, whose token is shared by the connections to all nodes. */
import { ConnectError, type Interceptor } from "@connectrpc/connect";
import { NOT_ENABLED, NO_TOKEN, OLD_TOKEN } from "@raftarium/client/login";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";

export interface User {
  readonly name: string;
  readonly password: string;
}

/** Calls `Auth.Authenticate` at the node that the request is for. */
type Authenticate = (user: User) => Promise<{ readonly token: string }>;

const PERMISSION_DENIED = "etcdserver: permission denied";

/**
 * Unlike a client's login, this one keeps its token for new streams and never waits for another node. The
 * web UI must keep working while nodes are paused or there is no leader, when a login cannot succeed.
 */
export class UserLogin {
  readonly user: User;
  /** Undefined before the first login, and empty if auth was disabled at the last one. */
  #token: string | undefined;

  constructor(user: User) {
    this.user = user;
  }

  /** Sends a request with the current token, and once more after a login if the node asks for one. */
  async send<Response>(
    request: (token: string) => Promise<Response>,
    authenticate: Authenticate,
  ): Promise<Response> {
    const token = this.#token ?? "";
    try {
      return await request(token);
    } catch (error) {
      const message = messageOf(error);
      // Without a token, a node takes the user from the client certificate.
      const isOtherUser = token === "" && message === PERMISSION_DENIED;
      if (!isOtherUser && message !== NO_TOKEN && !OLD_TOKEN.includes(message)) throw error;
    }
    return request(await this.#logIn(authenticate));
  }

  /** Adds the token to requests that have none of their own. */
  interceptor(
    authenticate: (user: User, signal: AbortSignal) => ReturnType<Authenticate>,
  ): Interceptor {
    return (next) => async (request) => {
      if (request.header.has(TOKEN_HEADER)) return next(request);
      const withToken = (token: string) => {
        const header = new Headers(request.header);
        if (token !== "") header.set(TOKEN_HEADER, token);
        return next({ ...request, header });
      };
      // A rejected stream is opened again, and by then polling the node has renewed the token.
      if (request.stream) return withToken(this.#token ?? "");
      const logIn: Authenticate = (user) =>
        authenticate(user, request.signal).catch((reason: unknown) => {
          const error = ConnectError.from(reason);
          // The request itself was not applied.
          error.metadata.set(OUTCOME_HEADER, "failed");
          throw error;
        });
      if (this.#token === undefined) await this.#logIn(logIn);
      return this.send(withToken, logIn);
    };
  }

  async #logIn(authenticate: Authenticate): Promise<string> {
    try {
      this.#token = (await authenticate(this.user)).token;
    } catch (error) {
      if (messageOf(error) !== NOT_ENABLED) throw error;
      this.#token = "";
    }
    return this.#token;
  }
}

/** Returns the node's message from an error of Connect or of grpc-js. */
function messageOf(error: unknown): string {
  const { details } = error as { readonly details?: unknown };
  return typeof details === "string" ? details : ConnectError.from(error).rawMessage;
}
