/** Tests the commands that prepare a pod's volume. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { validateConfig } from "../config/load.ts";
import { writePodMembership } from "./pod.ts";
import { storedPodSettings } from "./startup.ts";

test("a pod is recovered with the member id in its volume, and with its own DNS name", () => {
  vi.stubEnv("HOSTNAME", "db-2");
  onTestFinished(() => void vi.unstubAllEnvs());
  const dataDir = mkdtempSync(join(tmpdir(), "raftarium-pod-"));
  const peers = [{ id: 1, address: "db-0.db:7101" }];
  const file = { cluster: "db", id: 1, listen: "127.0.0.1:7101", dataDir, peers };
  const { config } = validateConfig(file, "node.yaml");
  expect(() => storedPodSettings(config)).toThrow("choose another pod");
  writePodMembership(dataDir, { id: 7, peers });
  expect(storedPodSettings(config)).toMatchObject({
    id: 7,
    peers: [...peers, { id: 7, address: "db-2.db:7101" }],
  });
});
