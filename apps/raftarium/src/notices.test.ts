/** Tests that a build refuses to ship a dependency without the text of its license. */
import { mkdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { formatLicenseNotices } from "@raftarium/app-web/notices";

test.each(["ISC", "MIT", "(Apache-2.0 AND BSD-3-Clause)"])(
  "a package under %s without a text or an author fails the build",
  (license) => {
    const folder = join(tmpdir(), "node_modules/bare");
    mkdirSync(folder, { recursive: true });
    const manifest = join(folder, "package.json");
    writeFileSync(manifest, JSON.stringify({ name: "bare", version: "1.0.0", license }));
    writeFileSync(join(folder, "LICENSE"), "\n");
    expect(() => formatLicenseNotices([manifest])).toThrow(
      "expected bare 1.0.0 to include the text of its license",
    );
  },
);
