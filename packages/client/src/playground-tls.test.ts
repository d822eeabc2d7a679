/** Tests that a playground's client follows its CA file. */
import { copyFileSync, mkdtempSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { expect, onTestFinished, test } from "vitest";
import { connectPlayground } from "./connect.ts";

test("a playground is no longer trusted once its CA is removed", async () => {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-playground-tls-"));
  const authority = createAuthority(directory);
  const server = createServer(new CertificateFiles(authority.node("ui")).texts, (_, response) =>
    response.writeHead(200, { "content-type": "application/proto" }).end(),
  );
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${await listenOnLoopback(server)}`;
  const { client } = connectPlayground(url, { tls: { trustedCaFile: authority.file } });
  const get = () => client.range({ key: "a" }, { attemptsMax: 1 });
  expect(await get()).toMatchObject({ outcome: "ok" });
  copyFileSync(createAuthority(directory, "other").file, authority.file);
  expect(await get()).toMatchObject({ message: expect.stringContaining("certificate") });
});
