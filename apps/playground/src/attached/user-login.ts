/** The login of `attach --user`, whose token is shared by the connections to all nodes. */
import type { Interceptor } from "@connectrpc/connect";
import {
  AUTH_FAILED_ERROR,
  AUTH_NOT_ENABLED_ERROR,
  LoginFallback,
  MISSING_TOKEN_ERROR,
  STALE_TOKEN_ERRORS,
  nodeMessageOf,
  type ClientUser,
  type LoginCredentials,
} from "@raftarium/client/login";
import { copyAsFailed } from "@raftarium/client/outcome";
import { TOKEN_HEADER } from "@raftarium/protocol/headers";

/** Calls `Auth.Authenticate` at the node that the request is for. */
type Authenticate = (user: LoginCredentials) => Promise<{ readonly token: string }>;

const PERMISSION_DENIED = "etcdserver: permission denied";

/** Explains an error about missing or rejected credentials. Returns null for any other error. */
export function explainCredentialsError(error: unknown): string | null {
  const message = nodeMessageOf(error);
  if (message === MISSING_TOKEN_ERROR) return "auth is enabled: expected --user NAME, got none";
  return message === AUTH_FAILED_ERROR ? `${message}; check --user and its password` : null;
}

/**
 * The playground's login at attached nodes. Unlike a regular client's login, it reuses its token
 * for new streams and never waits for another node. A login cannot succeed while nodes are paused
 * or there is no leader, and the web UI must keep working then.
 */
export class UserLogin {
  readonly user: ClientUser & LoginCredentials;
  readonly #fallback = new LoginFallback();
  /**
   * The auth token. It is undefined before the first login, and empty if auth was disabled at the
   * last login.
   */
  #token: string | undefined;

  constructor(user: ClientUser & LoginCredentials) {
    this.user = user;
  }

  /**
   * Sends a request with the current token. If the node asks for a login, logs in and sends the
   * request once more.
   */
  async send<Response>(
    request: (token: string) => Promise<Response>,
    authenticate: Authenticate,
  ): Promise<Response> {
    const token = this.#token ?? "";
    try {
      return await request(token);
    } catch (error) {
      const message = nodeMessageOf(error);
      // Without a token, a node takes the user from the client certificate. That user may lack the
      // permission, so log in after a permission error too.
      const isOtherUser = token === "" && message === PERMISSION_DENIED;
      if (!isOtherUser && message !== MISSING_TOKEN_ERROR && !STALE_TOKEN_ERRORS.includes(message))
        throw error;
    }
    return request(await this.#logIn(authenticate));
  }

  /** Adds the token to requests that have none of their own. */
  interceptor(
    authenticate: (user: LoginCredentials, signal: AbortSignal) => ReturnType<Authenticate>,
  ): Interceptor {
    return (next) => async (request) => {
      if (request.header.has(TOKEN_HEADER)) return next(request);
      const withToken = (token: string) => {
        const header = new Headers(request.header);
        if (token !== "") header.set(TOKEN_HEADER, token);
        return next({ ...request, header });
      };
      // Streams need no login here. A rejected stream is reopened later, and by then the periodic
      // polling of the node has renewed the token.
      if (request.stream) return withToken(this.#token ?? "");
      const logIn: Authenticate = (user) =>
        authenticate(user, request.signal).catch((reason: unknown) => {
          throw copyAsFailed(reason);
        });
      if (this.#token === undefined) await this.#logIn(logIn);
      return this.send(withToken, logIn);
    };
  }

  async #logIn(authenticate: Authenticate): Promise<string> {
    try {
      this.#token = (await this.#fallback.logIn(this.user, authenticate)).token;
    } catch (error) {
      if (nodeMessageOf(error) !== AUTH_NOT_ENABLED_ERROR) throw error;
      this.#token = "";
    }
    return this.#token;
  }
}
