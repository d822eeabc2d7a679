/**
 * Implements `ClusterCommands` for a live cluster over same-origin gRPC-Web. A rejected call is returned
 * as a result instead of being thrown.
 */
import { Code, ConnectError, createClient, type Transport } from "@connectrpc/connect";
import { formatAction, type ActionKind, type RpcAction } from "@raftarium/faults";
import { capitalized } from "@raftarium/narration";
import { rpcCallOfAction, runUntilToWire } from "@raftarium/protocol/actions";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { KV_PROTOCOL, createRequestSender } from "./client.ts";
import { createKeyReader } from "./keys.ts";
import { COMMAND_SUCCEEDED, type CommandResult, type ClusterCommands } from "./types.ts";
import { actionRecorder, withRecording } from "./action-recorder.ts";
import { formatRpcError } from "./rpc-error.ts";
import { withConcurrencyLimit } from "./concurrency-limit.ts";

const CALL_OPTIONS = { timeoutMs: 15_000 };
/**
 * Timeout for a client request sent as an action, where the caller does not wait for the response.
 */
const REQUEST_MS_MAX = 600_000;

/**
 * Runs an RPC and converts a failure to a `CommandResult`.
 * @param description describes the operation in error messages, for example "crash node 3".
 * @param outlastsCall true if the playground continues the operation when the connection breaks.
 */
async function command(
  description: string,
  call: () => Promise<unknown>,
  outlastsCall = false,
): Promise<CommandResult> {
  try {
    await call();
    return COMMAND_SUCCEEDED;
  } catch (error) {
    const { code, metadata } = ConnectError.from(error);
    if (outlastsCall && !metadata.has("grpc-message")) {
      const message = `The request to ${description} has an unknown outcome: the connection to the playground broke`;
      return { ok: false, message };
    }
    const isRefused = code === Code.FailedPrecondition;
    return { ok: false, message: capitalized(formatRpcError(error, description)), isRefused };
  }
}

/**
 * Membership changes have no client deadline: their duration depends on the cluster's speed, and
 * the playground reports when it gives up.
 */
const ACTIONS_WITHOUT_DEADLINE = new Set<ActionKind>([
  "add-node",
  "remove-node",
  "set-voters",
  "wipe",
]);

export function createLiveCommands(transport: Transport): ClusterCommands {
  const playground = createClient(PlaygroundService, transport);
  const sendRequest = createRequestSender(transport, KV_PROTOCOL);
  function send(action: RpcAction): Promise<unknown> {
    const { method, request } = rpcCallOfAction(action);
    const call = (timeoutMs?: number) =>
      // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- it is the same type
      transport.unary(method, undefined, timeoutMs, undefined, request);
    // The playground limits a start, which can take minutes. A repair must not wait in the queue.
    if (action.kind === "restart") return call();
    return ACTIONS_WITHOUT_DEADLINE.has(action.kind)
      ? withConcurrencyLimit(call)
      : call(CALL_OPTIONS.timeoutMs);
  }
  /** The pending requests that were sent as actions, by id. */
  const pending = new Map<string, AbortController>();
  const commands: ClusterCommands = {
    unavailable: null,
    async act(action, options) {
      if (action.kind === "request") {
        const stop = new AbortController();
        pending.set(action.request.requestId, stop);
        const signal = AbortSignal.any([stop.signal, AbortSignal.timeout(REQUEST_MS_MAX)]);
        const response = await sendRequest(action.request, signal);
        pending.delete(action.request.requestId);
        return { ok: response.outcome === "ok", message: response.message };
      }
      if (action.kind === "cancel-request") {
        pending.get(action.requestId)?.abort();
        return COMMAND_SUCCEEDED;
      }
      const outlastsCall = ACTIONS_WITHOUT_DEADLINE.has(action.kind);
      return command(formatAction(action), () => send({ ...action, ...options }), outlastsCall);
    },
    sendRequest,
    readKeys: createKeyReader(transport),
    setSpeed: (speed, keepExtraDelay = false) =>
      command("change the speed", () =>
        playground.setSpeed({ speed, keepExtraDelay }, CALL_OPTIONS),
      ),
    startOver: () => command("start over", () => playground.startOver({})),
    freeze: () => command("freeze", () => playground.freeze({}, CALL_OPTIONS)),
    thaw: () => command("thaw", () => playground.thaw({}, CALL_OPTIONS)),
    async runUntil(condition, signal) {
      const request = runUntilToWire({ condition });
      const result = await command("run", () => playground.runUntil(request, { signal }));
      return signal.aborted ? COMMAND_SUCCEEDED : result;
    },
  };
  return withRecording(commands, actionRecorder);
}
