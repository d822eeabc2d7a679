/** What can't be done, as callers learn it: a code for programs, and a sentence for people. */
import { Code, ConnectError, type Interceptor } from "@connectrpc/connect";
import { FaultError } from "@raftarium/faults";
import { CodecError } from "@raftarium/protocol";
import { SupervisorError, type SupervisorErrorCode } from "@raftarium/supervisor";

/** The request itself makes no sense. */
export const invalid = (text: string) => new ConnectError(text, Code.InvalidArgument);
export const notFound = (text: string) => new ConnectError(text, Code.NotFound);
/** It makes sense, but not now. */
export const notNow = (text: string) => new ConnectError(text, Code.FailedPrecondition);
/** It was tried, and did not succeed. */
export const failed = (text: string) => new ConnectError(text, Code.Unavailable);

const CODES: Readonly<Record<SupervisorErrorCode, Code>> = {
  "unknown-node": Code.NotFound,
  "wrong-health": Code.FailedPrecondition,
  unsupported: Code.Unavailable,
  "start-failed": Code.Unavailable,
  "port-in-use": Code.Unavailable,
};

/** What processes and faults refuse gets its code, too. */
export const explainErrors: Interceptor = (next) => async (request) => {
  try {
    return await next(request);
  } catch (error) {
    if (error instanceof FaultError || error instanceof CodecError) throw invalid(error.message);
    if (error instanceof SupervisorError) throw new ConnectError(error.message, CODES[error.code]);
    throw error;
  }
};

/** What a node itself refuses keeps its own code and words; one that is silent is named. */
export async function asked(nodeId: number, what: string, answer: Promise<unknown>): Promise<void> {
  try {
    await answer;
  } catch (error) {
    const { code, rawMessage } = ConnectError.from(error);
    throw new ConnectError(`node ${nodeId} could not ${what}: ${rawMessage}`, code);
  }
}
