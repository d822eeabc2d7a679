/** Takes the pictures of the findings that the guides of `drill` and `see` lead to. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser } from "playwright-core";
import {
  stopChildProcess,
  eventually,
  startChildProcess,
  type RunningProcess,
} from "../../test/e2e/processes/spawn.ts";
import { ROOT, openPage, saveScreenshot } from "./screenshot.ts";

const DRILL = join(ROOT, "apps/drill/src/main.ts");
const SEE = join(ROOT, "apps/see/src/main.ts");

/** Opens the first link that a command prints, saves a screenshot once `text` shows, and ends the command. */
async function takeLinkedPicture(
  browser: Browser,
  command: RunningProcess,
  { name, text, query = "" }: { name: string; text: RegExp; query?: string },
): Promise<void> {
  try {
    const link = await eventually(`the link for ${name}`, () =>
      /(http:\S+)\s/.exec(command.output())?.at(1),
    );
    const page = await openPage(browser, link + query);
    await page.getByText(text).first().waitFor();
    await saveScreenshot(page, name);
    await page.close();
  } finally {
    await stopChildProcess(command);
  }
}

async function inTemporaryDirectory(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "raftarium-finding-"));
  try {
    await use(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export function takeDrillPicture(browser: Browser): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const recording = join(directory, "drill.jsonl.gz");
    const options = ["--only", "lease-revoked", "--wait", "10", "--recording", recording];
    const program = ["node", "service.mjs"];
    const drill = startChildProcess(
      process.execPath,
      [DRILL, ...options, "--", ...program],
      join(ROOT, "examples/drill"),
    );
    if ((await drill.ended) !== 1) throw new Error(`expected a finding, got:\n${drill.output()}`);
    const viewer = startChildProcess(process.execPath, [DRILL, "--port", "0", "--open", recording]);
    await takeLinkedPicture(browser, viewer, {
      name: "drill-finding",
      text: /was not registered again/,
      query: "&finding=1",
    });
  });
}

export function takeSeePicture(browser: Browser): Promise<void> {
  return inTemporaryDirectory(async (directory) => {
    const example = join(ROOT, "examples/your-own-raft/typescript/run.ts");
    const log = join(directory, "votes-blindly.log");
    const args = [example, "--bug", "votes-blindly"];
    writeFileSync(log, spawnSync(process.execPath, args, { maxBuffer: 2 ** 28 }).stdout);
    await takeLinkedPicture(browser, startChildProcess(process.execPath, [SEE, log]), {
      name: "see-finding",
      text: /Does RequestVote compare/,
    });
  });
}
