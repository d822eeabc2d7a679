/** Tests the fallback from TLS to plaintext between peers. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@raftarium/certificates/testing";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { describe, expect, test } from "vitest";
import { createPeerSecurity } from "./index.ts";
import { PAIRINGS } from "./testing/peers.ts";

describe.each(PAIRINGS)("$name", ({ startPeer }) => {
  test("a peer without TLS is dialed in plaintext only if plaintext is allowed", async () => {
    const directory = mkdtempSync(join(tmpdir(), "raftarium-peers-"));
    const authority = createAuthority(directory);
    const files = new CertificateFiles({
      ...authority.node("node"),
      trustedCaFile: authority.file,
    });
    const peers = new Map([[2, (await startPeer(2)).address]]);
    const lenient = await startPeer(1, { peers, security: createPeerSecurity(files, true) });
    const strict = await startPeer(3, { peers, security: createPeerSecurity(files, false) });
    await expect.poll(() => lenient.states.at(-1)).toBe("2 ready");
    await expect
      .poll(() => strict.transport.unreachableReasons().get(2))
      .toContain("found a port without it");
    expect(strict.states).not.toContain("2 ready");
  });
});
