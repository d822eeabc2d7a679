/**
 * Implements `Commands` for a live cluster over same-origin gRPC-Web. A rejected call is returned
 * as a result instead of being thrown.
 */
import { createClient, type Transport } from "@connectrpc/connect";
import { actionWords, type ActionKind, type CalledAction } from "@raftarium/faults";
import { capitalised } from "@raftarium/words";
import { callOf, runUntilToWire } from "@raftarium/protocol/actions";
import { PlaygroundService } from "@raftarium/protocol/playground";
import { createAsking } from "./client.ts";
import { createLooking } from "./keys.ts";
import { DONE, type CommandResult, type Commands } from "./types.ts";
import { diary, noting } from "./diary.ts";
import { refusalWords } from "./refusal-words.ts";
import { inTurn } from "./turns.ts";

const TIMED = { timeoutMs: 15_000 };
/**
 * Timeout for a client request sent as an action, where the caller does not wait for the response.
 */
const REQUEST_MS_MAX = 600_000;

/**
 * Runs an RPC and converts a failure to a `CommandResult`.
 * @param what describes the operation in error messages, for example "crash node 3".
 */
async function command(what: string, call: () => Promise<unknown>): Promise<CommandResult> {
  try {
    await call();
    return DONE;
  } catch (error) {
    return { ok: false, message: capitalised(refusalWords(error, what)) };
  }
}

/**
 * Membership changes have no client deadline: their duration depends on the cluster's speed, and
 * the playground reports when it gives up.
 */
const PATIENT = new Set<ActionKind>(["add-node", "remove-node", "set-voters", "wipe"]);

export function createLiveCommands(transport: Transport): Commands {
  const playground = createClient(PlaygroundService, transport);
  const ask = createAsking(transport);
  function send(action: CalledAction): Promise<unknown> {
    const { method, request } = callOf(action);
    const call = (timeoutMs?: number) =>
      // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- it is the same type
      transport.unary(method, undefined, timeoutMs, undefined, request);
    return PATIENT.has(action.kind) ? inTurn(call) : call(TIMED.timeoutMs);
  }
  const commands: Commands = {
    unavailable: null,
    async act(action) {
      if (action.kind === "request") {
        const answer = await ask(action.request, AbortSignal.timeout(REQUEST_MS_MAX));
        return { ok: answer.outcome === "ok", message: answer.message };
      }
      return command(actionWords(action), () => send(action));
    },
    ask,
    keys: createLooking(transport),
    setSpeed: (speed) => command("change the speed", () => playground.setSpeed({ speed }, TIMED)),
    freeze: () => command("freeze", () => playground.freeze({}, TIMED)),
    thaw: () => command("thaw", () => playground.thaw({}, TIMED)),
    async runUntil(condition, signal) {
      const request = runUntilToWire({ condition });
      const ran = await command("run", () => playground.runUntil(request, { signal }));
      return signal.aborted ? DONE : ran;
    },
  };
  return noting(commands, diary);
}
