/** Tests of how often the leader checks its state machine for maintenance. */
import { expect, test, vi } from "vitest";
import type { NodeApi } from "./api.ts";
import { createMaintenance } from "./maintenance.ts";

test.each([
  [100, 2],
  [1024 * 1024, 125],
])(
  "over 1,000 commands of %i bytes, the leader checks for maintenance %i times",
  (bytes, count) => {
    const leader = { basicStatus: () => ({ role: "leader" }) } as NodeApi<unknown>;
    const maintenance = vi.fn(() => null);
    const applied = createMaintenance(leader, { maintenance });
    for (let index = 1; index <= 1000; index += 1) applied(index, index * bytes);
    expect(maintenance).toHaveBeenCalledTimes(count);
  },
);
