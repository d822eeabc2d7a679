/** Tests that the simulator finds a handshake that locks out a member. */
import { PeerTable } from "@raftarium/node";
import { expect, test, vi } from "vitest";
import { simulate } from "./simulation.ts";

const faults = [{ kind: "copy", intervalUs: 500_000, durationUs: 500_000 }] as const;
const violationOf = (seed: number) =>
  simulate({ seed, nodeCount: 3, seconds: 4, overrides: { faults } }).violation;

test("a handshake that records a copy's incarnation as the member's is found", () => {
  expect(violationOf(3)).toBeNull();
  // oxlint-disable-next-line unbound-method -- the mock passes `this`
  const { admit } = PeerTable.prototype;
  using spy = vi.spyOn(PeerTable.prototype, "admit");
  spy.mockImplementation(function (this: PeerTable, hello, origin) {
    const sender = { ...hello.sender!, address: `node-${hello.source}` };
    const refusal = admit.call(this, hello, origin);
    admit.call(
      this,
      { source: hello.source, incarnation: hello.incarnation, instance: hello.instance, sender },
      origin,
    );
    return refusal;
  });
  const isFound = (seed: number) => violationOf(seed)?.explanation.includes("expected incarnation");
  expect([3, 6, 9, 12, 15].some(isFound)).toBe(true);
});
