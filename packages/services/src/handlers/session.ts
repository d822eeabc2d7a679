/**
 * Implements raftarium.machine.v1.SessionService, which opens and closes deduplication sessions
 * through the log.
 */
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { PREPARATORY_REQUESTS } from "@raftarium/observer";
import { Status, type ServiceHandlers } from "@raftarium/protocol/rpc";
import {
  encodeCloseSession,
  isSessionNotice,
  encodeOpenSession,
  type SessionNotice,
} from "@raftarium/node";
import { SessionService } from "@raftarium/protocol/machine";
import { failed } from "../base/errors.ts";
import { sessionClusterIdOf, type IdentifiedNode } from "../request-path/session-headers.ts";
import type { WriteOperation, WritePath } from "../request-path/writes.ts";

export function sessionService(
  writes: WritePath,
  node: IdentifiedNode,
): ServiceHandlers<typeof SessionService> {
  const { method } = SessionService;
  const open = operationOf(
    method.openSession,
    encodeOpenSession(),
    PREPARATORY_REQUESTS.openSession,
    (notice) =>
      notice.session === "opened"
        ? { session: BigInt(notice.id), clusterId: BigInt(sessionClusterIdOf(node)) }
        : null,
  );
  const close = (session: number) =>
    operationOf(method.closeSession, encodeCloseSession(session), "close a session", (notice) =>
      notice.session === "closed" ? {} : null,
    );
  return {
    openSession: (call, done) => writes.write(open, call, done),
    closeSession(call, done) {
      const session = Number(call.request.session);
      if (Number.isSafeInteger(session)) {
        writes.write(close(session), call, done);
        return;
      }
      const text = `session: expected a whole number up to 2^53 - 1, got ${call.request.session}`;
      done(failed(Status.INVALID_ARGUMENT, text));
    },
  };
}

function operationOf<O extends DescMessage>(
  method: DescMethodUnary<DescMessage, O>,
  command: Uint8Array,
  description: string,
  toResponse: (notice: SessionNotice) => MessageInitShape<O> | null,
): WriteOperation<O> {
  return {
    method,
    kind: "session-command",
    encode: () => command,
    describe: () => ({ description }),
    toResponse: ({ result }) =>
      (isSessionNotice(result) ? toResponse(result) : null) ??
      failed(
        Status.INTERNAL,
        `${method.name}: expected a result from the session table, got another result`,
      ),
  };
}
