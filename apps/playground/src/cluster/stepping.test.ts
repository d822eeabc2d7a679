/** Tests stepping when a busy node reports a received message late. */
import { createFold, type ObservationBody } from "@raftarium/observer";
import {
  message,
  createObservationStamper,
  runningClusterObservations,
} from "@raftarium/observer/testing";
import { StepAction, type StepRequest } from "@raftarium/protocol/control";
import { expect, test } from "vitest";
import type { NodeConnections } from "./connections.ts";
import { createStepping } from "./stepping.ts";

test("stepping delivers a message before a later timer, even if the receiver reports it late", async () => {
  const view = createFold();
  const stamped = createObservationStamper();
  const emit = (nodeId: number, body: ObservationBody) => view.apply(stamped(nodeId, body));
  for (const [nodeId, body] of runningClusterObservations(2)) emit(nodeId, body);
  for (const nodeId of [1, 2]) emit(nodeId, { kind: "timer-held", leftUs: 300_000 });

  // Node 1 sends this vote request, and node 2 reports receiving it only when polled for the third
  // time.
  const request = message(1, 2, 7, { kind: "vote" });
  const sentAtUs = 1;
  let polls = 0;
  const done: { readonly nodeId: number; readonly action: StepAction }[] = [];
  function step(nodeId: number, { action }: Pick<StepRequest, "action">): void {
    if (action === StepAction.PASS) return;
    done.push({ nodeId, action });
    if (action === StepAction.FIRE_TIMER) emit(1, { kind: "message-sent", ...request });
    else emit(2, { kind: "message-received", ...request, sentAtUs });
  }
  const linkTo = (nodeId: number) => ({
    control: { step: (stepRequest: StepRequest) => Promise.resolve(step(nodeId, stepRequest)) },
  });
  const stepping = createStepping({
    connections: { to: linkTo, require: linkTo } as unknown as NodeConnections,
    stream: {
      view: () => view.snapshot(),
      caughtUp() {
        polls += 1;
        if (polls === 3) {
          const held = { dueAtUs: 0, leftUs: 15_000, sentAtUs };
          emit(2, { kind: "message-arriving", ...request, ...held });
        }
        return Promise.resolve();
      },
    },
    isFrozen: () => true,
  });

  await stepping.step(1, { action: StepAction.FIRE_TIMER });
  await stepping.step(0, { action: StepAction.NEXT });
  expect(done).toEqual([
    { nodeId: 1, action: StepAction.FIRE_TIMER },
    { nodeId: 2, action: StepAction.DELIVER },
  ]);
});
