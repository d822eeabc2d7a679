/** Tests that a discovered member gets no credentials in plain text. */
import { refuseConnections } from "@raftarium/grpc/testing/servers";
import { expect, test } from "vitest";
import { startProber, type ProbeResult } from "./prober.ts";

test.each([
  { allowsPlainText: false, cause: "write http://192.0.2.1:1" },
  { allowsPlainText: true, cause: "the test allows no connection" },
])("another host is dialed only if allowed: $allowsPlainText", async ({ cause, ...access }) => {
  using connect = refuseConnections();
  const result = await new Promise<ProbeResult>((resolve) => {
    const prober = startProber("192.0.2.1:1", { ...access, token: "secret" }, (first) => {
      prober.close();
      resolve(first);
    });
  });
  expect(result).toEqual({ kind: "unresponsive", cause: expect.stringContaining(cause) });
  expect(connect.mock.calls.length > 0).toBe(access.allowsPlainText);
});
