/** Formats the delivery status of a Raft message. */
import type { MessageFlight } from "@raftarium/observer";
import { formatLatency } from "@raftarium/scene";

const DROPPED: Record<NonNullable<MessageFlight["dropReason"]>, string> = {
  cut: "stopped where the link was cut",
  loss: "lost on the way",
  overflow: "dropped: too many waited",
  stepped: "dropped by hand",
  restart: "lost when its receiver was started again",
};

/** Describes whether a message was delivered or dropped, or is still in flight. */
export function formatDeliveryStatus(flight: MessageFlight): string {
  const { end, endedAtUs, sentAtUs, dueAtUs, dropReason, held, leftUs } = flight;
  const took = formatLatency((endedAtUs ?? dueAtUs ?? sentAtUs) - sentAtUs);
  if (end === "received") return took === "" ? "arrived at once" : `arrived after ${took}`;
  if (end === "lost") return "lost with its receiver's process";
  if (dropReason !== null) return DROPPED[dropReason];
  if (held && leftUs === undefined) return "on hold until it is delivered or dropped";
  if (held) return "waits at its receiver until time goes on";
  return took === "" ? "on its way" : `on its way, which takes ${took}`;
}
