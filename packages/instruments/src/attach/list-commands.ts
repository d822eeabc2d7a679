/** Implements ObserverService.ListCommands, which pages through a definition's history. */
import { status as Status } from "@grpc/grpc-js";
import type { MessageInitShape } from "@bufbuild/protobuf";
import { StatusError } from "@raftarium/grpc";
import type { ReadOutcome } from "@raftarium/node";
import type {
  ListCommandsRequest,
  ListCommandsResponseSchema,
  PastCommandSchema,
} from "@raftarium/protocol/observer";
import type { HostedStateMachine } from "@raftarium/services";
import { formatCursor, type CommandHistory } from "@raftarium/state-machine/replica";

type Response = MessageInitShape<typeof ListCommandsResponseSchema>;

/** A response ends with the command at which it reaches this size. */
const PAGE_BYTES = 256 * 1024;
const COMMAND_OVERHEAD_BYTES = 64;

export async function listCommands(
  hosted: HostedStateMachine,
  { after, serializable }: ListCommandsRequest,
): Promise<Response> {
  if (hosted.kind !== "custom" || !hosted.isDefined) {
    const found = hosted.kind === "kv" ? "the key-value store" : "a byte-level state machine";
    const text = `expected a node that runs the result of defineStateMachine, found ${found}`;
    throw listError(Status.FAILED_PRECONDITION, text);
  }
  const { node, replica } = hosted;
  if (!serializable) {
    const { kind } = await new Promise<ReadOutcome>((resolve) => node.read(resolve));
    const text = "no leader is reachable; a serializable request lists what this node has";
    if (kind !== "ready") throw listError(Status.UNAVAILABLE, text);
  }
  if (!replica.isEmpty && !replica.storesEffects) {
    const text = "expected cluster version 5, whose log has their results, found an earlier one";
    throw listError(Status.FAILED_PRECONDITION, text);
  }
  return readPage(replica.history, Number(after ?? replica.history.floor.number));
}

function readPage(history: CommandHistory, after: number): Response {
  const { floor, head } = history;
  if (after < floor.number || after > head.number) {
    const text = `expected after to be from ${floor.number} to ${head.number}, which this node retains, got ${after}`;
    throw listError(Status.OUT_OF_RANGE, text);
  }
  const commands: MessageInitShape<typeof PastCommandSchema>[] = [];
  const respond = (through: number): Response => ({
    commands,
    through: BigInt(through),
    last: BigInt(head.number),
  });
  for (let through = after, bytes = 0; through < head.number;) {
    const page = history.readAfter(through);
    for (const { position, timerKey, ...fields } of page.commands) {
      const [cursor, index] = [formatCursor(position), BigInt(position.number)];
      commands.push({ ...fields, cursor, index, ...(timerKey !== null && { timerKey }) });
      bytes += COMMAND_OVERHEAD_BYTES + fields.command.length + fields.result.length;
      if (bytes >= PAGE_BYTES) return respond(position.number);
    }
    through = page.last.number;
  }
  return respond(head.number);
}

function listError(code: Status, problem: string): StatusError {
  return new StatusError(code, `cannot list the commands: ${problem}`);
}
