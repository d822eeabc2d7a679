/** Locates an installed Chromium for the browser tests, or installs one from the npm registry. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";

const BROWSER_NAMES = [
  // The headless shell is preferred because it renders no windows and opens a page in half the CPU
  // time.
  "chromium-headless-shell",
  "chromium",
  "chromium-browser",
  "google-chrome",
  "google-chrome-stable",
];
const DIRECTORIES = [...(process.env["PATH"]?.split(delimiter) ?? []), "/usr/bin"];
const BROWSER_PATHS = [
  ...BROWSER_NAMES.flatMap((name) => DIRECTORIES.map((directory) => join(directory, name))),
  "/snap/bin/chromium",
  "/Applications/Chromium.app/Contents/MacOS/Chromium",
  "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
];

/** An npm package that bundles a headless Chromium for Linux x64. */
const PACKAGE = "@sparticuz/chromium";
const VERSION = "153.0.0";
const INSTALL_DIRECTORY = join(import.meta.dirname, "../../../node_modules/.browser");

/**
 * Returns the path in the CHROMIUM environment variable if it is set, or else the path of an
 * installed browser. Returns null if the executable does not exist.
 */
export function findBrowser(): string | null {
  const configuredPath = process.env["CHROMIUM"];
  const candidates =
    configuredPath === undefined || configuredPath === "" ? BROWSER_PATHS : [configuredPath];
  return candidates.find((path) => existsSync(path)) ?? null;
}

/**
 * Installs Chromium under node_modules unless it is already there, and returns its path. Returns
 * null if the platform is unsupported or the installation fails.
 */
export async function installBrowser(): Promise<string | null> {
  if (process.platform !== "linux" || process.arch !== "x64") return null;
  const folder = join(INSTALL_DIRECTORY, "node_modules", PACKAGE);
  if (!existsSync(folder)) {
    const install = [
      "install",
      "--prefix",
      INSTALL_DIRECTORY,
      "--no-save",
      `${PACKAGE}@${VERSION}`,
    ];
    if (spawnSync("npm", install, { stdio: "ignore" }).status !== 0) return null;
  }
  try {
    const loaded = (await import(pathToFileURL(join(folder, "build/index.js")).href)) as {
      default: { executablePath(): Promise<string> };
    };
    return await loaded.default.executablePath();
  } catch {
    return null;
  }
}
