/** What TLS costs: three nodes that use it for their clients and among themselves, beside three without it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { credentials } from "@grpc/grpc-js";
import { createAuthority } from "@raftarium/grpc/testing";
import { startCluster } from "../../e2e/processes/cluster.ts";
import { BESIDE, compare, contenders, type Row } from "./against.ts";

export async function measureTls(
  directory: string,
  say: (line: string) => void,
): Promise<readonly Row[]> {
  const log = { level: "warn" };
  const plain = await startCluster(3, { log }, directory);
  const authority = createAuthority(directory);
  const files = { ...authority.node("node"), trustedCaFile: authority.file };
  // So that the cluster's own client finds the leader; the load and the nodes use TLS.
  const tls = { ...files, allowPlain: true };
  const secure = await startCluster(3, { log, tls }, join(directory, "tls"));
  const [ca, key, certificate] = [files.trustedCaFile, files.keyFile, files.certFile].map((file) =>
    readFileSync(file),
  );
  try {
    const [ours] = contenders(secure, null);
    const [theirs] = contenders(plain, null);
    const sides = [
      { ...ours!, name: "with TLS", trust: credentials.createSsl(ca, key, certificate) },
      { ...theirs!, name: "without" },
    ];
    return await compare(sides, BESIDE.client, BESIDE.shape, say);
  } finally {
    await plain.close();
    await secure.close();
  }
}
