/**
 * Stores the lists of all releases in one file, which has each distinct line once. Before a tab, a
 * row names the releases that added and removed its line: `+0.2.0 -0.5.0` means 0.2.0 up to the
 * last release before 0.5.0. A release therefore changes only the rows that it adds or removes.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { compareVersions } from "./checkout.ts";

const ROW = /^([+-]\S+(?: [+-]\S+)*)\t(.*)$/;

/** Returns the lines of one release, in the order of the file. */
export function readLines(path: string, version: string): string[] {
  const rows = existsSync(path) ? readFileSync(path, "utf8").split("\n") : [];
  return rows.flatMap((row, index) => {
    if (row === "") return [];
    const [, changes, line = ""] = ROW.exec(row) ?? [];
    if (changes === undefined)
      throw new Error(
        `${path}:${index + 1}: expected releases, a tab and a line, found "${row}"; undo the edit`,
      );
    const last = changes
      .split(" ")
      .findLast((change) => compareVersions(change.slice(1), version) <= 0);
    return last?.startsWith("+") === true ? [line] : [];
  });
}

/** Replaces the lines of `version`, which is one of `versions`, and keeps those of the others. */
export function replaceLines(
  path: string,
  versions: readonly string[],
  version: string,
  lines: readonly string[],
): void {
  const releases = versions.toSorted(compareVersions).map((each) => ({
    version: each,
    lines: new Set(each === version ? lines : readLines(path, each)),
  }));
  const distinct = new Set(releases.flatMap((release) => [...release.lines]));
  const rows = [...distinct].toSorted().map((line) => {
    const changes = releases.flatMap((release, index) => {
      const hasLine = release.lines.has(line);
      const hadLine = releases[index - 1]?.lines.has(line) ?? false;
      return hasLine === hadLine ? [] : `${hasLine ? "+" : "-"}${release.version}`;
    });
    return `${changes.join(" ")}\t${line}\n`;
  });
  writeFileSync(path, rows.join(""));
}
