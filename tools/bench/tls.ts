/**
 * Measures the overhead of TLS by comparing three nodes that use it for clients and peers with
 * three that do not.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { createAuthority } from "@raftarium/grpc/testing";
import { startCluster } from "../../test/e2e/processes/cluster.ts";
import { AB_COMPARISON, compare, benchClusters, type ComparisonRow } from "./compare.ts";

export async function measureTls(
  directory: string,
  log: (line: string) => void,
): Promise<readonly ComparisonRow[]> {
  const logConfig = { level: "warn" };
  const plain = await startCluster(3, { log: logConfig }, directory);
  const authority = createAuthority(directory);
  const files = { ...authority.node("node"), trustedCaFile: authority.file };
  // Allow plaintext so that the test cluster's own client can find the leader. The benchmark's
  // clients and the peers use TLS.
  const tls = { ...files, allowPlain: true };
  const secure = await startCluster(3, { log: logConfig, tls }, join(directory, "tls"));
  const [ca, key, certificate] = [files.trustedCaFile, files.keyFile, files.certFile].map((file) =>
    readFileSync(file),
  );
  try {
    const [withTls] = benchClusters(secure, null);
    const [withoutTls] = benchClusters(plain, null);
    const clusters = [
      { ...withTls!, name: "with TLS", trust: credentials.createSsl(ca, key, certificate) },
      { ...withoutTls!, name: "without" },
    ];
    return await compare(clusters, AB_COMPARISON.client, AB_COMPARISON.shape, log);
  } finally {
    await plain.close();
    await secure.close();
  }
}
