/**
 * Tests that a `replace` change is rejected unless it is consistent with the current membership.
 */
import { describe, expect, test } from "vitest";
import { Driver, only, optionsFor } from "../test/driver.ts";
import type { Addresses, ConfigurationChange, NodeIds } from "./index.ts";

const addresses = { 1: "one:1", 2: "two:1", 3: "three:1", 4: "four:1" };

/** Creates the leader of voters 1 to 3 and learner 4. Node 5 was removed earlier. */
function leader(): Driver {
  const initialConfiguration = {
    voters: [1, 2, 3],
    votersOutgoing: [],
    learners: [4],
    addresses: { ...addresses, 5: "" },
  };
  const node = new Driver(optionsFor(1, { initialConfiguration })).lead(2);
  node.acknowledge(2, 1);
  return node;
}

function resultOf(change: ConfigurationChange): string {
  const effects = leader().step({ kind: "change-configuration", id: 1, change });
  const [refused] = only(effects, "proposal-refused");
  return refused?.reason ?? only(effects, "proposal-accepted")[0]!.kind;
}

const replace = (voters: NodeIds, learners: NodeIds, own: Addresses = {}): string =>
  resultOf({ kind: "replace", voters, learners, addresses: own });

describe("invalid replace changes", () => {
  test("a replace change is rejected if it changes nothing", () => {
    expect(replace([3, 2, 1], [4])).toBe("invalid");
    expect(replace([1, 2, 3], [4], addresses)).toBe("invalid");
    expect(replace([1, 2, 3], [])).toBe("proposal-accepted");
    expect(replace([1, 2], [3, 4])).toBe("proposal-accepted");
  });

  test("a replace change is rejected if it alters a member's address", () => {
    expect(replace([1, 2, 3], [4], { 4: "elsewhere:1" })).toBe("invalid");
    expect(replace([1, 2, 3, 4], [], { 4: "elsewhere:1" })).toBe("invalid");
    expect(replace([1, 2, 3, 4], [], { 4: "four:1" })).toBe("proposal-accepted");
    // A member that the change removes must stay reachable until the change is committed.
    expect(replace([1, 2], [4], { 3: "" })).toBe("invalid");
  });

  test("a replace change is rejected if it reuses the id of a removed member", () => {
    expect(replace([1, 2, 3, 5], [4], { 5: "five:1" })).toBe("invalid");
    expect(replace([1, 2, 3], [4, 5], { 5: "five:1" })).toBe("invalid");
    expect(replace([1, 2, 3, 6], [4], { 6: "six:1" })).toBe("proposal-accepted");
  });
});

test("an add-learner change is rejected if it reuses the id of a removed member", () => {
  const join = (nodeId: number) => resultOf({ kind: "add-learner", nodeId, address: "new:1" });
  expect([join(5), join(6)]).toEqual(["invalid", "proposal-accepted"]);
});
