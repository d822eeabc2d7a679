/** Tests the feed lines about client faults. */
import type { ClientFault } from "@raftarium/observer";
import { expect, test } from "vitest";
import { createFeedFixture } from "./testing/feed.ts";

test("the feed reports a client's faults and their effects, but not its ordinary calls", () => {
  const { emit, texts } = createFeedFixture();
  const clientId = "pid-812";
  const set = (fault?: ClientFault): void =>
    emit(0, {
      kind: "client-settings-changed",
      clients: [{ clientId, name: "orders", ...(fault && { fault }) }],
    });
  const write = { kind: "write", method: "put", changes: [], compared: [], revision: 9 } as const;
  const rest = { succeeded: true, digest: "", inSession: false };
  set();
  set("cut");
  emit(0, { kind: "client-reset", clientId });
  set();
  set("lose-response");
  for (const response of ["sent", "lost"] as const) {
    emit(1, { kind: "client-event", clientId, event: { ...write, ...rest, response } });
  }
  set();
  expect(texts().toReversed()).toEqual([
    "pid-812 was named orders",
    "orders was cut off from the cluster",
    "The connections of orders were reset",
    "The connections of orders were restored",
    "orders will lose the response to its next write",
    "A write of orders committed at revision 9, but its response was lost",
  ]);
});
