/** Tests how `pnpm dev` handles edits, in a checkout whose node program wraps the fake node. */
import { mkdirSync, mkdtempSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { parsePlaygroundOptions } from "../base/options.ts";
import { checkoutAssets } from "../checkout.ts";
import { startPlayground } from "../playground.ts";
import { STUB_WEB_UI } from "../testing/playground.ts";
import { reportPlaygroundEdits } from "./source-edits.ts";

function createCheckout() {
  const root = mkdtempSync(join(tmpdir(), "raftarium-edits-"));
  const write = (path: string, text = ""): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
    // The file system's clock is coarse, so an edit could otherwise seem older than the last build.
    utimesSync(join(root, path), new Date(), new Date(Date.now() + 10));
  };
  return { root, write, report: vi.fn<(text: string) => void>() };
}

test("a restarted node runs the edited code, or the last code that compiled", async () => {
  const { root, write, report } = createCheckout();
  const starts = join(root, "starts");
  write("pnpm-lock.yaml");
  write("packages/raft/version.ts", "export default 'a'");
  write(
    "apps/node/src/main.ts",
    `import version from "../../../packages/raft/version.ts";
     require("node:fs").appendFileSync(${JSON.stringify(starts)}, version);
     await import(String(${JSON.stringify(import.meta.resolve("../testing/fake-node.ts"))}));`,
  );
  const options = { ...parsePlaygroundOptions(["--dev", "--nodes=1", "--port=0"]), report };
  const assets = { ...checkoutAssets(root)(options), page: async () => STUB_WEB_UI };
  const playground = await startPlayground(options, () => assets);
  onTestFinished(() => playground.close());
  await playground.ready;
  for (const source of ["export default 'b'", "export default ("]) {
    write("packages/raft/version.ts", source);
    await playground.cluster.crash(1);
    await playground.cluster.restart(1);
  }
  expect(readFileSync(starts, "utf8")).toBe("abb");
  expect(report).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/version\.ts:1.*last code that compiled/su),
  );
});

test("an edit of the playground's own code is reported once", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { root, write, report } = createCheckout();
  reportPlaygroundEdits(root, report);
  write("packages/raft/src/status.ts");
  vi.advanceTimersByTime(10_000);
  expect(report).not.toHaveBeenCalled();
  write("packages/protocol/src/gen/observer_pb.ts");
  vi.advanceTimersByTime(10_000);
  expect(report).toHaveBeenCalledExactlyOnceWith(
    expect.stringMatching(/^packages\/protocol.*Restart/u),
  );
});
