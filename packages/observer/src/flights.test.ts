/** Tests how the fold tracks messages in flight. */
import { describe, expect, test } from "vitest";
import { ENDED_MESSAGE_RETENTION_US, MESSAGES_IN_VIEW_MAX, createFold } from "./index.ts";
import { committed, killed, message, createObservationStamper, viewOf } from "./testing/index.ts";

describe("messages in flight", () => {
  const heartbeat = message(1, 2, 7);
  const sent = { kind: "message-sent", ...heartbeat } as const;

  test("a message is tracked from sending to delivery and stays in the view briefly afterward", () => {
    const emit = createObservationStamper();
    const folding = createFold();
    folding.apply(emit(1, sent, 1, 1000));
    const flight = () => folding.snapshot().messages.get("1.1.7");
    expect(flight()).toMatchObject({ sentAtUs: 1000, dueAtUs: null, held: false, end: null });
    const flying = { ...heartbeat, sentAtUs: 990 };
    folding.apply(emit(2, { kind: "message-arriving", ...flying, dueAtUs: 9000 }, 1, 1200));
    expect(flight()).toMatchObject({ sentAtUs: 990, dueAtUs: 9000 });
    folding.apply(emit(2, { kind: "message-received", ...flying }, 1, 9001));
    expect(flight()).toMatchObject({ end: "received", endedAtUs: 9001 });
    expect(folding.snapshot().receivedCount).toBe(1);
    folding.apply(emit(3, committed(1), 1, 9001 + ENDED_MESSAGE_RETENTION_US));
    expect(flight()).toBeUndefined();
  });

  test("a message appears in the view even if only its receiver reported it", () => {
    const dropped = { kind: "message-dropped", reason: "cut", sentAtUs: 5, ...heartbeat } as const;
    const view = viewOf([createObservationStamper()(2, dropped)]);
    const known = { source: 1, end: "dropped", dropReason: "cut" };
    expect(view.messages.get("1.1.7")).toMatchObject(known);
    expect(view.droppedCount).toBe(1);
  });

  test("killing a receiver loses the messages that await delivery in its process but not those still in transit", () => {
    const emit = createObservationStamper();
    const view = viewOf([
      emit(1, { kind: "message-sent", ...message(1, 2, 8) }),
      emit(2, { kind: "message-arriving", ...heartbeat, sentAtUs: 1, dueAtUs: 0 }),
      emit(2, killed),
    ]);
    expect(view.messages.get("1.1.7")).toMatchObject({ end: "lost", held: false });
    expect(view.messages.get("1.1.8")).toMatchObject({ end: null });
  });

  test("a message with no delivery report expires early if its receiver reports only a sample of messages", () => {
    const emit = createObservationStamper();
    const omitted = { kind: "messages-omitted", count: 3, bytes: 300 } as const;
    const isInView = (nodeId: number, atUs: number) =>
      viewOf([emit(1, sent, 1, 1000), emit(nodeId, omitted, 1, atUs)]).messages.has("1.1.7");
    expect(isInView(2, 50_000)).toBe(true);
    expect(isInView(3, 200_000)).toBe(true);
    expect(isInView(2, 200_000)).toBe(false);
  });

  test("the number of messages in a view is bounded, and unreported messages expire", () => {
    const emit = createObservationStamper();
    const folding = createFold();
    for (let sequence = 1; sequence <= MESSAGES_IN_VIEW_MAX + 500; sequence += 1) {
      folding.apply(emit(1, { kind: "message-sent", ...message(1, 2, sequence) }, 1, 1000));
    }
    expect(folding.snapshot().messages.size).toBe(MESSAGES_IN_VIEW_MAX);
    expect(folding.snapshot().messages.has("1.1.1")).toBe(false);
    folding.apply(emit(2, committed(1), 1, 60_000_000));
    expect(folding.snapshot().messages.size).toBe(0);
  });
});
