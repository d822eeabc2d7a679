/**
 * Builds the contents of the published package: programs, libraries, the web UI and license
 * notices.
 */
import { cpSync, existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildWebUi } from "@raftarium/app-playground/web-ui/build-page";
import { formatLicenseNotices, NOTICES_FILE } from "@raftarium/app-web/notices";
import { buildLibraries } from "./libraries.ts";
import { buildPrograms } from "./programs.ts";

/** @param outDir the package's `dist` directory. Its previous contents are deleted. */
export async function buildPackage(root: string, outDir: string): Promise<void> {
  rmSync(outDir, { recursive: true, force: true });
  const [programs, libraries, page] = await Promise.all([
    buildPrograms(root, outDir),
    buildLibraries(root, join(outDir, "lib")),
    buildWebUi(root, join(outDir, "page")),
  ]);
  const helpers = join(root, "apps/see/helpers");
  if (existsSync(helpers)) cpSync(helpers, join(outDir, "helpers"), { recursive: true });
  const bundled = [...programs, ...libraries].flatMap(({ inputs }) =>
    Object.keys(inputs).map((path) => join(root, path)),
  );
  writeFileSync(join(outDir, NOTICES_FILE), formatLicenseNotices([...bundled, ...page]));
}
