/**
 * Implements raftarium.machine.v1.StateMachineService: opaque commands and queries for a custom
 * state machine.
 */
import { Status, toRpcError, type ServiceHandlers, type RpcError } from "@raftarium/protocol/rpc";
import type { Steps } from "@raftarium/node";
import { decodeValue, formatValue } from "@raftarium/state-machine";
import { formatCursor } from "@raftarium/state-machine/replica";
import { StateMachineService } from "@raftarium/protocol/machine";
import { decodedText } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import { failed, findResultError } from "../base/errors.ts";
import { describeBlockedSwitch, differenceText } from "./reports.ts";
import { runQuery, type QueryHost } from "./slow-queries.ts";
import { SmallResults } from "./small-results.ts";
import type { HostedCustom } from "../request-path/host.ts";
import type { ReadPath } from "../request-path/reads.ts";
import type { WriteOperation, WritePath } from "../request-path/writes.ts";

type Propose = typeof StateMachineService.method.propose;

/** Larger queries are not decoded, which bounds the cost of describing one. */
const DESCRIBED_BYTES_MAX = 4096;

/** Returns the text of a query for observers, such as `query {id: 7}`. */
export function describeQuery(question: Uint8Array, isDefined: boolean): string {
  if (question.length === 0) return "query";
  const bySize = `query of ${question.length} bytes`;
  if (question.length > DESCRIBED_BYTES_MAX) return bySize;
  try {
    return `query ${formatValue(isDefined ? decodeValue(question) : decodedText(question))}`;
  } catch {
    return bySize;
  }
}

/** Returns the error of the proposals that wait for a switch or the end of a tie, or null if they need not wait. */
export function findProposalObstacle({ node, replica }: HostedCustom): RpcError | null {
  if (replica.tieBlocksProposals) return failed(Status.DATA_LOSS, differenceText(node, replica)!);
  return replica.switchBlocksProposals
    ? failed(Status.UNAVAILABLE, describeBlockedSwitch(replica))
    : null;
}

/**
 * While larger results are frequent, proposals are forwarded in their own calls. On the peer stream, such a result
 * cannot be canceled, and delays the responses to the follower's other requests.
 */
const STREAM_RESULT_BYTES_MAX = knob("forwarding.streamResultBytesMax", 1024 * 1024, [8, 64]);

export function stateMachineService(
  { machine, isDefined, commandBytesMax, replica, node }: HostedCustom,
  reads: ReadPath,
  writes: WritePath,
  host: QueryHost,
): ServiceHandlers<typeof StateMachineService> {
  const smallResults = new SmallResults(replica, STREAM_RESULT_BYTES_MAX);
  const mayShareStream = (): boolean => smallResults.areUsual;
  const proposal = (command: Uint8Array): WriteOperation<Propose["output"], Uint8Array> => ({
    method: StateMachineService.method.propose,
    kind: "command",
    encode: () => command,
    describe: () => ({ description: machine.describe(command) }),
    mayHaveLargeResponse: true,
    mayShareStream,
    toResponse: ({ result, index, term }) =>
      findResultError(result) ?? {
        result,
        index: BigInt(index),
        term: BigInt(term),
        isConfirmed: replica.storesEffects,
      },
  });
  return {
    propose(call, done) {
      const { command } = call.request;
      if (command.length > commandBytesMax) {
        const text = `cannot propose: expected at most ${commandBytesMax} bytes, got ${command.length}`;
        done(failed(Status.INVALID_ARGUMENT, text));
        return;
      }
      writes.write(proposal(command), call, done);
    },
    query(call, done) {
      const { question, serializable, withCursor } = call.request;
      const describe = (): string => describeQuery(question, isDefined);
      const execute = function* (): Steps<{ answer: Uint8Array; cursor: string } | RpcError> {
        if (!serializable) replica.checkStartIndex(node.basicStatus().appliedIndex);
        if (serializable ? replica.health.isQuarantined : replica.health.lacksMajority)
          return failed(Status.DATA_LOSS, differenceText(node, replica)!);
        try {
          // An answer in steps shows the state as it was at the first one.
          const cursor = withCursor ? formatCursor(replica.history.head) : "";
          return { answer: yield* runQuery({ machine, isDefined }, host, question), cursor };
        } catch (error) {
          // A state machine that throws on a client's query must not crash the node.
          replica.exceptions.record("query", error);
          const text = `the state machine rejected the query: ${toRpcError(error).details}`;
          return failed(Status.INVALID_ARGUMENT, text);
        }
      };
      reads.read(
        {
          method: StateMachineService.method.query,
          permission: null,
          serializable,
          describe,
          execute,
        },
        call,
        done,
      );
    },
  };
}
