/** Tests the readiness check of the web UI. */
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { verifyWebUi, type ReadinessCheckTarget } from "./readiness.ts";

/** Starts a server that serves the given files by path. */
async function serve(files: Readonly<Record<string, string>>): Promise<ReadinessCheckTarget> {
  const server = createServer(({ url = "" }, response) => {
    const text = files[url];
    response.writeHead(text === undefined ? 404 : 200).end(text ?? "nothing here");
  });
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: await listenOnLoopback(server), token: null };
}

const PAGE = '<link rel="stylesheet" href="/page.css"><script src="/page.js"></script>';

test("the readiness check passes only if the web UI and all its assets are served", async () => {
  await verifyWebUi(await serve({ "/": PAGE, "/page.css": "", "/page.js": "" }));
  await expect(verifyWebUi(await serve({}))).rejects.toThrow(
    "the web UI is not being served: expected status 200 for /, got 404: nothing here",
  );
  await expect(verifyWebUi(await serve({ "/": PAGE, "/page.css": "" }))).rejects.toThrow(
    "expected status 200 for /page.js, got 404",
  );
});
