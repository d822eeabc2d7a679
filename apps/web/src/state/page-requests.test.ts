/** Tests which of the page's requests the stage draws. */
import { clusterOf } from "@raftarium/observer/testing";
import { sceneOf } from "@raftarium/scene";
import { expect, onTestFinished, test } from "vitest";
import { REQUEST_DEFAULTS, responseOfError } from "../commands/types.ts";
import { pageRequests, withoutCanceled } from "./page-requests.ts";

test("a canceled request leaves the stage, but is still drawn at earlier moments", () => {
  const requestId = "page-1";
  const request = {
    ...REQUEST_DEFAULTS,
    requestId,
    operation: "put",
    key: "k",
    value: "v",
  } as const;
  const response = responseOfError(request, new Error("canceled"));
  pageRequests.set([
    { ...request, response, isCanceled: true, sentAtUs: 1, respondedAtUs: 9, branchId: 0 },
  ]);
  onTestFinished(() => pageRequests.set([]));
  const view = clusterOf(3, [
    [1, { kind: "request-started", requestId, description: "k=v", write: true }, 1],
  ]);
  const { clientMotion } = sceneOf(
    view,
    1,
    { width: 900, height: 400 },
    { expectedFlightUs: 1, marksMax: 1 },
  );
  const countAt = (timeUs: number) =>
    withoutCanceled(clientMotion, { ...view, timeUs }).requests.length;
  expect([countAt(8), countAt(9)]).toEqual([1, 0]);
});
