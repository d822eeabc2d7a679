/** Tests that writes with large responses wait for memory. */
import { CloseListeners } from "@raftarium/protocol/rpc";
import { expect, test } from "vitest";
import type { EventLoop } from "../base/event-loop.ts";
import { ResponseReservations } from "./response-reservations.ts";

test("a write waits until an earlier one responds, and never starts if its call ends first", () => {
  const reservations = new ResponseReservations(2 ** 20, { soon: (task) => task() } as EventLoop);
  const started = new Map<string, () => void>();
  const [, canceled] = ["first", "canceled", "last"].map((name) => {
    const listeners = new CloseListeners();
    const call = { cancelled: false, onClose: listeners.add.bind(listeners) };
    reservations.run(
      2 ** 21,
      call,
      () => {},
      (done) => started.set(name, () => done(null, {})),
    );
    return listeners;
  });
  canceled!.notify();
  expect([...started.keys()]).toEqual(["first"]);
  started.get("first")!();
  expect([...started.keys()]).toEqual(["first", "last"]);
});
