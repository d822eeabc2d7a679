import { listen } from "@raftarium/grpc/testing/servers";
import { createServer } from "node:http";
import { expect, onTestFinished, test } from "vitest";
import { askForPage, type Asked } from "./page-check.ts";

/** Answers these paths. */
async function serve(files: Readonly<Record<string, string>>): Promise<Asked> {
  const server = createServer(({ url = "" }, response) => {
    const text = files[url];
    response.writeHead(text === undefined ? 404 : 200).end(text ?? "nothing here");
  });
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: await listen(server), token: null };
}

const PAGE = '<link rel="stylesheet" href="/page.css"><script src="/page.js"></script>';

test("the page is there only with everything that it names", async () => {
  await askForPage(await serve({ "/": PAGE, "/page.css": "", "/page.js": "" }));
  await expect(askForPage(await serve({}))).rejects.toThrow(
    "the page can't be seen: expected / to be answered with it, got 404: nothing here",
  );
  await expect(askForPage(await serve({ "/": PAGE, "/page.css": "" }))).rejects.toThrow(
    "expected /page.js to be answered with it, got 404",
  );
});
