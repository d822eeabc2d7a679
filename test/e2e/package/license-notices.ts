/** Checks the license notices of the package or of the static site. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";

/** Asserts that the notices in `folder` cover `packages`, and that each has a license's terms. */
export function expectLicenseNotices(folder: string, packages: readonly string[]): void {
  const text = readFileSync(join(folder, "THIRD-PARTY-NOTICES.txt"), "utf8");
  const [, ...notices] = text.split(/^-{80}\n(?=\S+ \d)/m);
  const byName = new Map(notices.map((notice) => [notice.split(" ")[0], notice]));
  expect([...byName.keys()]).toEqual(expect.arrayContaining([...packages]));
  for (const [name, notice] of byName) expect(notice, name).toMatch(/\bas\s+is\b/i);
  // This package has no license file, and one of its sources has another holder and license.
  expect(byName.get("@bufbuild/protobuf")).toMatch(
    /END OF TERMS[^]*Google Inc[^]*Buf Technologies/,
  );
}
