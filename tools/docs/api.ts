/** Generates the client API's lists of methods and limits from the server's own definitions. */
import { formatSize } from "@raftarium/bytes";
import { RenewalService, StateMachineService } from "@raftarium/protocol/machine";
import type { DescMethod } from "@bufbuild/protobuf";
import { AlarmRequest_AlarmAction as AlarmAction } from "@raftarium/protocol/etcd";
import { TURN_MS_MAX } from "../../packages/grpc/src/admission/admission-queue.ts";
import { RESERVED_DESCRIPTORS } from "../../packages/server/src/net/connection-limit.ts";
import { GRPC_JS_MESSAGE_BYTES_MAX } from "../../packages/server/src/services/index.ts";
import { SCALAR_LENGTH_MAX } from "../../packages/grpc/src/decoding/json-scanner.ts";
import { DEFAULT_REQUEST_LIMITS, NESTING_MAX } from "../../packages/grpc/src/decoding/limits.ts";
import { QUEUE_BUDGET_MULTIPLE } from "../../packages/grpc/src/admission/request-budget.ts";
import { ALARMS_MAX } from "../../packages/kv/src/quota/alarms.ts";
import { RESPONSE_BYTES_MAX } from "../../packages/kv/src/types.ts";
import { SESSION_LIMITS } from "../../packages/node/src/sessions/table.ts";
import {
  authRequirementOf,
  type AuthRequirement,
} from "../../packages/services/src/access-control/permissions.ts";
import { BODY_BYTES_MAX } from "../../packages/server/src/http/request-body.ts";
import { SMALL_BYTES_MAX } from "../../packages/services/src/request-path/backpressure.ts";
import {
  FLAT_TXN_FIELDS_PER_OPERATION,
  TXN_FIELDS_MIN,
} from "../../packages/server/src/rpc/request-limits.ts";
import { STALLED_MS_MAX } from "../../packages/services/src/request-path/stream-budget.ts";
import { AUTH_STORE_BYTES_MAX } from "../../packages/services/src/handlers/auth.ts";
import { PEER_URLS_MAX } from "../../packages/services/src/handlers/cluster.ts";
import { CLIENT_SERVICES } from "../../packages/services/src/start.ts";
import { OPEN_RENEWALS_MAX } from "../../packages/services/src/handlers/lease.ts";
import { SNAPSHOT_STREAMS_MAX } from "../../packages/services/src/handlers/snapshot-stream.ts";
import {
  FRAME_BYTES_MAX,
  REQUESTS_PER_CONNECTION_MAX,
} from "../../packages/transport/src/exchange.ts";
import { defaultOf } from "./configuration.ts";
import { code, formatCount, table } from "./markdown.ts";

const CALLERS: Readonly<Record<AuthRequirement, string>> = {
  none: "anyone",
  user: "any user",
  root: "`root`",
  "per-key": "a permitted user",
};

function callerOf(method: DescMethod): string {
  // Alarm is the only method whose requirement depends on the request.
  const [reader, writer] = [AlarmAction.GET, AlarmAction.ACTIVATE].map(
    (action) => CALLERS[authRequirementOf(method)({ action })],
  );
  return reader === writer ? reader! : `${reader} to list, ${writer} to change`;
}

export function servicesList(): string {
  // A custom state machine has no users, so the page describes its services below this list.
  const services = [...CLIENT_SERVICES, RenewalService]
    .filter((service) => service !== StateMachineService)
    .toSorted((a, b) => a.typeName.localeCompare(b.typeName, "en"));
  const lines = services.flatMap(({ typeName, methods }) => [
    `- ${code(typeName)}`,
    ...[...new Set(methods.map(callerOf))].map((caller) => {
      const names = methods.filter((method) => callerOf(method) === caller).map(({ name }) => name);
      return `  - ${names.join(", ")} (${caller})`;
    }),
  ]);
  return lines.join("\n");
}

const setting = (path: string): string => `${defaultOf(path)} (${code(path)})`;

const EXHAUSTED = "`RESOURCE_EXHAUSTED`";
const INVALID = "`INVALID_ARGUMENT`";
const TOO_MANY_REQUESTS = "`too many requests`";
const TOO_MANY_OPERATIONS = "`too many operations in txn request`";

const { sessionsMax, bytesMax, answersPerSessionMax, bytesPerSessionMax } = SESSION_LIMITS;
const SMALL = formatSize(SMALL_BYTES_MAX.value);

const LIMITS: readonly (readonly [limit: string, value: string, consequence: string])[] = [
  [
    "keys, values and names of a request",
    setting("limits.requestBytesMax"),
    "`request is too large`",
  ],
  ["gRPC message, decompressed", formatSize(FRAME_BYTES_MAX), EXHAUSTED],
  ["JSON body", formatSize(BODY_BYTES_MAX), `${EXHAUSTED}, HTTP 429`],
  [
    "operations in a txn's list, plus those of enclosing txns",
    setting("limits.txnOperationsMax"),
    TOO_MANY_OPERATIONS,
  ],
  [
    "fields of a txn at all depths; a put has four",
    `${formatCount(TXN_FIELDS_MIN)}, or ${FLAT_TXN_FIELDS_PER_OPERATION} per allowed operation if that is more`,
    TOO_MANY_OPERATIONS,
  ],
  [
    "fields of another request, including unknown ones",
    formatCount(DEFAULT_REQUEST_LIMITS.fieldsMax),
    INVALID,
  ],
  ["elements of another list", formatCount(DEFAULT_REQUEST_LIMITS.elementsMax), INVALID],
  ["nested messages; a nested txn counts twice", formatCount(NESTING_MAX), INVALID],
  ["characters of a JSON number", formatCount(SCALAR_LENGTH_MAX), INVALID],
  ["peer URLs of a member", formatCount(PEER_URLS_MAX), INVALID],
  ["revisions, versions and node ids", "2^53 - 1", "a larger revision is a future revision"],
  [
    "health, observer or control request",
    formatSize(GRPC_JS_MESSAGE_BYTES_MAX),
    "`RESOURCE_EXHAUSTED`",
  ],
  [
    "milliseconds of client work per event loop turn",
    formatCount(TURN_MS_MAX),
    "the node stops reading, and serves connections round-robin",
  ],
  [
    "requests in progress",
    setting("limits.inflightRequestBytesMax"),
    `the node stops reading; once the waiting requests take ${QUEUE_BUDGET_MULTIPLE} times this limit, further ones get ${TOO_MANY_REQUESTS}`,
  ],
  [
    "client connections, on Linux",
    `\`ulimit -n\` less ${RESERVED_DESCRIPTORS}`,
    "the node closes further ones",
  ],
  [
    "open requests and streams of a connection",
    formatCount(REQUESTS_PER_CONNECTION_MAX),
    "the client queues further ones; ours opens another connection",
  ],
  [
    "unanswered renewals on a keep-alive stream",
    formatCount(OPEN_RENEWALS_MAX.value),
    "the node stops reading the stream",
  ],
  ["concurrent snapshot streams", formatCount(SNAPSHOT_STREAMS_MAX.value), "further ones wait"],
  [
    "milliseconds until a request's outcome",
    setting("timing.requestTimeoutMs"),
    "`request timed out`",
  ],
  ["uncommitted writes", setting("limits.uncommittedBytesMax"), TOO_MANY_REQUESTS],
  ["one response", formatSize(RESPONSE_BYTES_MAX), EXHAUSTED],
  [
    "memory for building and sorting responses",
    setting("limits.responseBytesMax"),
    `${EXHAUSTED}; a txn still writes (outcome \`unknown\`)`,
  ],
  [
    "unread responses of a connection",
    setting("limits.unsentBytesPerClientMax"),
    `its requests wait, then fail with ${EXHAUSTED}`,
  ],
  [
    "unread responses of all connections",
    setting("limits.unsentBytesMax"),
    `the same, for responses over ${SMALL}`,
  ],
  [
    "unread watch events of a connection",
    "half of its unread responses",
    "its watches wait, then continue from the history",
  ],
  [
    "unread watch events of all connections",
    "half of all unread responses",
    `events over ${SMALL} wait; streams unread for ${STALLED_MS_MAX.value / 1000} s are reset`,
  ],
  [
    "watches of a connection",
    setting("limits.watchBytesPerClientMax"),
    "a new watch is canceled with `too many watches`",
  ],
  [
    "watches of all connections",
    setting("limits.watchBytesMax"),
    `the same; a new stream gets ${EXHAUSTED}`,
  ],
  [
    "[stored data](configuration.md#storage-quota)",
    setting("limits.quotaBytes"),
    "`database space exceeded` and the NOSPACE alarm",
  ],
  ["users, roles and permissions", formatSize(AUTH_STORE_BYTES_MAX), EXHAUSTED],
  ["active alarms", formatCount(ALARMS_MAX), EXHAUSTED],
  [
    "[sessions](#sessions)",
    `${formatCount(sessionsMax)}, with ${formatSize(bytesMax)} of responses`,
    "the least recently used one is evicted",
  ],
  [
    "cached responses of a session",
    `${formatCount(answersPerSessionMax)}, up to ${formatSize(bytesPerSessionMax)}`,
    "a retry gets `ALREADY_EXISTS`",
  ],
];

export function limitsTable(): string {
  return table(["limit", "default", "beyond the limit"], LIMITS);
}
