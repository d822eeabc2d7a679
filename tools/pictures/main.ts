/** `pnpm picture`: generates the README's animation and the manual's pictures. */
import {
  UsageError,
  defineCommand,
  parseArguments,
  runCommand,
} from "@raftarium/system/command-line";
import type { Browser } from "playwright-core";
import { launchBrowser } from "../../test/e2e/browser/recorded-page.ts";
import { print } from "../../test/support/command.ts";
import { drawArchitecture } from "./architecture.ts";
import { takeDrillPicture, takeSeePicture } from "./findings.ts";
import { takeOutagesPicture } from "./outages.ts";
import {
  recordAnimation,
  takeTutorialPicture,
  takeWalkthroughPicture,
  takeWebUiPictures,
} from "./playground.ts";

const GENERATORS = new Map<string, (browser: Browser) => Promise<void> | void>([
  ["architecture", drawArchitecture],
  ["tutorial", takeTutorialPicture],
  ["walkthrough", takeWalkthroughPicture],
  ["web-ui", takeWebUiPictures],
  ["outages", takeOutagesPicture],
  ["drill-finding", takeDrillPicture],
  ["see-finding", takeSeePicture],
  ["failover", recordAnimation],
]);
const NAMES = [...GENERATORS.keys()];

process.exitCode = await runCommand(async () => {
  const command = defineCommand("pnpm picture")
    .description(
      "Generate the pictures in docs/images. Requires Chromium, and img2webp of libwebp.",
    )
    .argument("[names...]", `the pictures to generate: ${NAMES.join(", ")} (default: all)`);
  parseArguments(command, process.argv.slice(2));
  const unknown = command.args.find((name) => !GENERATORS.has(name));
  if (unknown !== undefined) {
    throw new UsageError(`expected one of ${NAMES.join(", ")}, got ${unknown}`);
  }
  const browser = await launchBrowser();
  try {
    for (const name of command.args.length === 0 ? NAMES : command.args) {
      await GENERATORS.get(name)!(browser);
      print(`generated ${name}`);
    }
  } finally {
    await browser.close();
  }
  return 0;
});
