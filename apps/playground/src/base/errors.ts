/** Constructors and mappings for the playground's RPC errors. */
import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import { FaultError } from "@raftarium/faults";
import { CodecError } from "@raftarium/protocol";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { SupervisorError, type SupervisorErrorCode } from "@raftarium/supervisor";

/** Creates the error for a malformed request. */
export const invalidArgument = (text: string) => new ConnectError(text, Code.InvalidArgument);
export const notFound = (text: string) => new ConnectError(text, Code.NotFound);
/** Creates the error for a valid request that the current state does not allow. */
export const failedPrecondition = (text: string) => new ConnectError(text, Code.FailedPrecondition);
/** Creates the error for an operation that was attempted and failed. */
export const unavailable = (text: string) => new ConnectError(text, Code.Unavailable);

const CODES: Readonly<Record<SupervisorErrorCode, Code>> = {
  "unknown-node": Code.NotFound,
  "wrong-health": Code.FailedPrecondition,
  unsupported: Code.Unavailable,
  "start-failed": Code.Unavailable,
  "port-in-use": Code.Unavailable,
};

/** An interceptor that maps fault, codec and supervisor errors to RPC status codes. */
export const mapErrorCodes: Interceptor = (next) => async (request) => {
  try {
    return await next(request);
  } catch (error) {
    if (error instanceof FaultError || error instanceof CodecError)
      throw invalidArgument(error.message);
    if (!(error instanceof SupervisorError)) throw error;
    // UNAVAILABLE alone would tell a client that the action may have taken effect.
    const outcome = error.code === "start-failed" ? {} : { [OUTCOME_HEADER]: "failed" };
    throw new ConnectError(error.message, CODES[error.code], outcome);
  }
};

/**
 * Waits for a call to a node. On failure, keeps the status code and prefixes the message with the
 * node and the operation.
 */
export async function awaitNodeCall(
  nodeId: number,
  operation: string,
  response: Promise<unknown>,
): Promise<void> {
  try {
    await response;
  } catch (error) {
    const { code, rawMessage } = ConnectError.from(error);
    throw new ConnectError(`node ${nodeId} could not ${operation}: ${rawMessage}`, code);
  }
}
