/** Tests that leader-only state, such as the TTL of a lease, is used only after a quorum has responded. */
import { expect, test, vi } from "vitest";
import { confirmLeadership } from "./confirm-leadership.ts";

test.each([
  ["a quorum responds", "ready", {}, "applied"],
  ["no quorum responds", "refused", {}, "refused"],
  ["the node has stepped down", "ready", { role: "follower" }, "refused"],
  ["the node leads a later term", "ready", { term: 4 }, "refused"],
])("the outcome of a leadership confirmation if %s", (_, readKind, change, kind) => {
  const status = { role: "leader", term: 2, leaderId: 1 };
  const read = vi.fn<(done: (outcome: object) => void) => void>();
  const done = vi.fn();
  confirmLeadership({ basicStatus: () => status, read } as never, done);
  expect(done).not.toHaveBeenCalled();
  Object.assign(status, change);
  read.mock.lastCall![0]({ kind: readKind, index: 5 });
  expect(done.mock.calls).toMatchObject([[{ kind }]]);
});
