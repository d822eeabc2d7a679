/** Tests when the outage of a client with a fault ends. */
import { expect, test } from "vitest";
import type { Observation } from "../observation.ts";
import { foldOutages, type ClientOutage } from "./outages.ts";

const OTHER: ClientOutage = { clientId: "other", cause: { kind: "reset" }, fromUs: 0, toUs: null };
const CUT = { clientId: "a", cause: { kind: "fault", fault: "cut" }, fromUs: 1 };

/** Returns the outages after one step in each microsecond. */
function foldSteps(steps: readonly ("cut" | "heal" | "read")[], connections: object[] = []) {
  let outages: readonly ClientOutage[] | undefined = [OTHER];
  for (const [at, step] of steps.entries()) {
    const client = { id: "a", connections, fault: steps[at - 1] === "cut" ? "cut" : undefined };
    const clients = step === "cut" ? [{ clientId: "a", fault: "cut" }] : [];
    const body =
      step === "read"
        ? { kind: "client-event", clientId: "a", event: { kind: "read" } }
        : { kind: "client-settings-changed", clients };
    outages = foldOutages(outages, [client as never], { body, timeUs: at + 1 } as Observation);
  }
  return outages;
}

test("the outage of a client that has kept a connection ends with its fault", () => {
  expect(foldSteps(["cut", "heal", "read"], [{}])).toEqual([OTHER, { ...CUT, toUs: 2 }]);
});

test("without a connection, the next response extends the outage, and the next fault reopens it", () => {
  expect(foldSteps(["cut", "heal"])).toEqual([OTHER, { ...CUT, toUs: 2, isUnserved: true }]);
  expect(foldSteps(["cut", "heal", "read", "read"])).toEqual([OTHER, { ...CUT, toUs: 3 }]);
  expect(foldSteps(["cut", "heal", "cut"])).toEqual([OTHER, { ...CUT, toUs: null }]);
});
