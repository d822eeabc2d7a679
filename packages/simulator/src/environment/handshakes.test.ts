/** Tests that the simulator finds a handshake that locks out a member. */
import { KnownProcesses } from "@raftarium/node";
import { expect, test, vi } from "vitest";
import { simulate } from "../fuzz/simulation.ts";

const faults = [{ kind: "copy", intervalUs: 500_000, durationUs: 500_000 }] as const;
const violationOf = (seed: number) =>
  simulate({ seed, nodeCount: 3, seconds: 4, overrides: { faults } }).violation;

test("a handshake that records a copy's incarnation as the member's is found", () => {
  expect(violationOf(3)).toBeNull();
  // oxlint-disable-next-line unbound-method -- the mock passes `this`
  const { remember } = KnownProcesses.prototype;
  using spy = vi.spyOn(KnownProcesses.prototype, "remember");
  spy.mockImplementation(function (this: KnownProcesses, hello) {
    remember.call(this, {
      ...hello,
      sender: { ...hello.sender!, address: `node-${hello.source}` },
    });
  });
  const isFound = (seed: number) => violationOf(seed)?.explanation.includes("expected incarnation");
  expect([3, 6, 9, 12, 15].some(isFound)).toBe(true);
});
