/** Makes the calls of a case over HTTP/2, and discards their responses as they arrive. */
import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import type { DescMethod } from "@bufbuild/protobuf";
import { status as Status } from "@grpc/grpc-js";
import { MESSAGE_PREFIX_BYTES, httpPathsOf } from "@raftarium/grpc";
import { Election } from "@raftarium/protocol/election";
import { Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Health } from "@raftarium/protocol/health";
import { Lock } from "@raftarium/protocol/lock";
import type { StressCase } from "./cases.ts";
import { toJson, toProtobuf } from "./messages.ts";

const CONNECTIONS_MAX = 4;
/** Node.js closes an HTTP/2 session that has more than 5,000 unsent frames. */
const QUEUED_FRAMES_MAX = 1000;
const QUEUE_POLL_MS = 20;
/** The time after which the valid calls of a method are canceled. Other calls run to their end. */
const OPEN_MS: ReadonlyMap<DescMethod, number> = new Map<DescMethod, number>([
  // These calls may never end.
  [Watch.method.watch, 1000],
  [Lock.method.lock, 1000],
  [Election.method.campaign, 1000],
  [Election.method.observe, 1000],
  [Health.method.watch, 1000],
  // Each of these calls reads the whole store, so hundreds of them would take minutes.
  [Maintenance.method.snapshot, 5000],
  [Maintenance.method.hash, 5000],
  [Maintenance.method.hashKV, 5000],
]);
/** The open calls of a case time out once the node has sent nothing to any of them for this long. */
const SILENCE_MS_MAX = 120_000;

/** The number of calls for each outcome: `OK`, a gRPC or HTTP error, `open`, `timeout` or `broken`. */
export type CallOutcomeCounts = Record<string, number>;

function requestBodyOf({ method, encoding, message, messageCount }: StressCase): Buffer {
  if (encoding === "json") return Buffer.from(toJson(method.input, message).repeat(messageCount));
  const plain = toProtobuf(method.input, message);
  const bytes = encoding === "gzip" ? gzipSync(plain, { level: 1 }) : plain;
  const prefix = Buffer.alloc(MESSAGE_PREFIX_BYTES, encoding === "gzip" ? 1 : 0);
  prefix.writeUInt32BE(bytes.length, 1);
  return Buffer.alloc(
    (MESSAGE_PREFIX_BYTES + bytes.length) * messageCount,
    Buffer.concat([prefix, bytes]),
  );
}

export async function sendCase(address: string, each: StressCase): Promise<CallOutcomeCounts> {
  const body = requestBodyOf(each);
  const sessions = Array.from({ length: Math.min(CONNECTIONS_MAX, each.callCount) }, () =>
    connect(`http://${address}`, { maxSessionMemory: 4096, peerMaxConcurrentStreams: 10_000 }).on(
      "error",
      () => undefined,
    ),
  );
  const outcomes: CallOutcomeCounts = {};
  let silence: NodeJS.Timeout | undefined;
  const timeout = new Promise<string>((resolve) => {
    silence = setTimeout(resolve, SILENCE_MS_MAX, "timeout");
  });
  const onProgress = (): void => void silence?.refresh();
  const calls = Array.from({ length: each.callCount }, async (_, at) => {
    const session = sessions[at % sessions.length]!;
    const outcome = await Promise.race([call(session, each, body, onProgress), timeout]);
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  });
  await Promise.all(calls);
  clearTimeout(silence);
  for (const session of sessions) session.destroy();
  return outcomes;
}

function headersOf({ method, encoding }: StressCase) {
  if (encoding === "json")
    return { ":path": httpPathsOf(method)[0], "content-type": "application/json" };
  return {
    ":path": `/${method.parent.typeName}/${method.name}`,
    "content-type": "application/grpc",
    te: "trailers",
    ...(encoding === "gzip" && { "grpc-encoding": "gzip" }),
  };
}

/** A session that is still connecting would queue all of its requests at once later. */
function isBackedUp(session: ClientHttp2Session): boolean {
  if (session.destroyed) return false;
  return session.connecting || (session.state.outboundQueueSize ?? 0) >= QUEUED_FRAMES_MAX;
}

async function call(
  session: ClientHttp2Session,
  each: StressCase,
  body: Buffer,
  onProgress: () => void,
): Promise<string> {
  while (isBackedUp(session)) await sleep(QUEUE_POLL_MS);
  if (session.closed || session.destroyed) return "broken";
  const stream = session.request({ ":method": "POST", ...headersOf(each) });
  const openMs = each.mustBeRejected ? undefined : OPEN_MS.get(each.method);
  return new Promise((resolve) => {
    let outcome = "broken";
    const timer = openMs === undefined ? undefined : setTimeout(resolve, openMs, "open");
    const readStatus = ({ ":status": http, "grpc-status": grpc }: IncomingHttpHeaders): void => {
      if (grpc !== undefined) outcome = Status[Number(grpc)] ?? "UNKNOWN";
      else if (each.encoding === "json")
        outcome = Number(http) === 200 ? "OK" : `HTTP ${String(http)}`;
    };
    const finish = (): void => {
      clearTimeout(timer);
      resolve(outcome);
    };
    stream.on("response", readStatus).on("trailers", readStatus);
    stream.on("end", finish).on("error", finish).on("close", finish);
    stream.on("response", onProgress).on("data", onProgress).end(body);
  });
}
