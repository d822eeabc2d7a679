/** Fixtures for feed tests, based on a five-node cluster. */
import type { BodyOf, NodeView, ObservationBody } from "@raftarium/observer";
import { configured, health, intentTo, nodeView, role } from "@raftarium/observer/testing";
import type { RoleReason } from "@raftarium/raft";
import { createFeed, type FeedLine } from "../index.ts";

/**
 * Creates a feed for five running nodes. Each call of `emit` adds an observation and advances time
 * by 200 ms.
 */
export function createFeedFixture(node: Partial<NodeView> = {}) {
  const feed = createFeed();
  let timeUs = 1_000_000;
  let sequence = 1;
  const emit = (nodeId: number, body: ObservationBody, incarnation = 1, stepUs = 200_000) => {
    sequence += 1;
    timeUs += stepUs;
    feed.take({ nodeId, incarnation, sequence, timeUs, body });
  };
  emit(0, { kind: "speed-changed", speed: 0.05, frozen: false });
  const timer = { atUs: 0, elapsedTicks: 0, timeoutTicks: 40, tickUs: 200_000 };
  const { configuration } = configured([1, 2, 3, 4, 5]);
  for (const nodeId of [1, 2, 3, 4, 5]) {
    emit(nodeId, health("running", { pid: 100 + nodeId }));
    emit(nodeId, nodeView(nodeId, { timer, configuration, ...node }));
  }
  const before = feed.lines().length;
  /** Returns the lines that were added after setup, newest first. */
  const lines = () => feed.lines().slice(0, feed.lines().length - before);
  return { emit, lines, texts: () => lines().map(textOf), feed };
}

export function textOf(line: FeedLine): string {
  const times = line.count > 1 ? ` x ${line.count}` : "";
  return line.words.map((words) => words.text).join("") + times;
}

/**
 * Creates a `role-changed` observation. A string for `why` imitates older versions, which send only
 * a text reason.
 */
export function becameRole(
  to: BodyOf<"role-changed">["role"],
  term: number,
  why: RoleReason | string,
  more: Partial<BodyOf<"role-changed">> = {},
): ObservationBody {
  const reasonFields = typeof why === "string" ? { reason: why } : { reason: "unread", why };
  return role(to, term, { ...reasonFields, ...more });
}

export const clientRequestStarted = (
  requestId: string,
  description: string,
  write = true,
): ObservationBody => ({
  kind: "request-started",
  requestId,
  description,
  write,
});
/** Creates a `request-started` observation for a put, or for a delete if `value` is null. */
export const writeRequestStarted = (
  requestId: string,
  key: string,
  value: string | null = null,
): ObservationBody => ({
  kind: "request-started",
  requestId,
  description: "unread",
  write: true,
  intent: intentTo(key, value),
});
