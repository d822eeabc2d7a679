/** Tests the preconditions of membership changes. */
import { expect, test } from "vitest";
import {
  findMembershipRefusal,
  type MembershipChange,
  type MembershipState,
} from "./membership.ts";

const NODE_3_DOWN: MembershipState = {
  voters: [1, 2, 3],
  nodeCount: 3,
  isAvailable: (id) => id !== 3,
};

test.each<[MembershipChange, Partial<MembershipState>, string]>([
  [{ kind: "set-voters" }, { voters: undefined }, "expected a leader"],
  [{ kind: "add" }, { nodeCount: 9 }, "expected at most 9 nodes"],
  [{ kind: "remove", nodeId: 1 }, { voters: [1] }, "it is the only one"],
  [{ kind: "remove", nodeId: 1 }, {}, "(2 and 3) to be running, found 1 of 2"],
])("%j is refused in the state %j", (change, state, reason) => {
  expect(findMembershipRefusal(change, { ...NODE_3_DOWN, ...state })).toContain(reason);
});

test("a node may be added, and the unavailable one removed, while a majority is available", () => {
  expect(findMembershipRefusal({ kind: "add" }, { ...NODE_3_DOWN, nodeCount: 8 })).toBeNull();
  expect(findMembershipRefusal({ kind: "remove", nodeId: 3 }, NODE_3_DOWN)).toBeNull();
});
