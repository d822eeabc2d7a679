/** Stores a folder in one file of a record, as gzipped JSON. Unlike tar, it keeps no owners or times. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";

/** Maps the relative path of each file to its bytes, as Latin-1 text. */
export function readFolder(directory: string): Record<string, string> {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((file) =>
    statSync(join(directory, file)).isFile(),
  );
  return Object.fromEntries(
    files.toSorted().map((file) => [file, readFileSync(join(directory, file), "latin1")]),
  );
}

export function packFolder(directory: string): Uint8Array {
  return gzipSync(JSON.stringify(readFolder(directory)), { level: 9 });
}

/** Unpacks an archive into a new folder under `parent`, and returns that folder. */
export function unpackFolder(archive: string, parent = tmpdir()): string {
  const directory = mkdtempSync(join(parent, "released-"));
  const files = JSON.parse(gunzipSync(readFileSync(archive)).toString()) as Record<string, string>;
  for (const [file, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), bytes, "latin1");
  }
  return directory;
}
