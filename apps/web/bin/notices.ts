/** Generates the third-party license notices of the package and of the static site. */
import { existsSync, readFileSync, readdirSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import type { Plugin } from "vite";

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
  readonly authors?: readonly string[];
}

interface Dependency {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  readonly text: string;
}

export const NOTICES_FILE = "THIRD-PARTY-NOTICES.txt";
export const OWN_LICENSE_PATH = join(import.meta.dirname, "../../../LICENSE");

const LICENSE_FILE = /^(licen[cs]e|copying|notice|ofl)/i;
const RULE = "-".repeat(80);
const LEADING_COMMENT = /^(?:"use strict";)?\s*(\/\*[^]*?\*\/|(?:\/\/.*\r?\n)+)/;

/** Returns a Vite plugin that appends the sources of each bundle to `files`. */
export function bundledFilesPlugin(files: string[]): Plugin {
  return {
    name: "bundled-files",
    generateBundle(_options, bundle) {
      const { root, consumer } = this.environment.config;
      if (consumer === "server") return;
      for (const output of Object.values(bundle)) {
        if (output.type === "chunk") files.push(...output.moduleIds);
        else files.push(...output.originalFileNames.map((name) => resolve(root, name)));
      }
    },
  };
}

/**
 * @param files all bundled files. Files outside node_modules are Raftarium's own and are ignored.
 * @throws Error if a bundled package declares no license, or if the text of its license is unknown.
 */
export function formatLicenseNotices(files: Iterable<string>): string {
  const paths = [...new Set(files)]
    .map((file) => file.replace(/^\0/, "").replace(/\?.*$/, ""))
    .filter((path) => /[\\/]node_modules[\\/]/.test(path) && existsSync(path));
  const folders = paths.map(folderOf);
  const dependencies = [...new Set(folders)].map((folder) =>
    readDependency(
      folder,
      paths.filter((_, at) => folders[at] === folder),
    ),
  );
  // List a package version only once, even if it is installed in several directories.
  const byName = new Map(
    dependencies.map((dependency) => [`${dependency.name} ${dependency.version}`, dependency]),
  );
  const parts = [...byName]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([title, { license, text }]) => `${RULE}\n${title} (${license})\n\n${text}\n`);
  return `Raftarium contains, whole or in part:\n\n${parts.join("\n")}`;
}

/** Returns the directory of the dependency that contains a file. */
function folderOf(path: string): string {
  let folder = dirname(realpathSync(path));
  // Skip the nameless package.json files that some packages have in their subdirectories.
  while (manifestIn(folder)?.name === undefined) folder = dirname(folder);
  return folder;
}

function manifestIn(folder: string): Manifest | null {
  const path = join(folder, "package.json");
  return existsSync(path) ? (JSON.parse(readFileSync(path, "utf8")) as Manifest) : null;
}

function readDependency(folder: string, bundled: readonly string[]): Dependency {
  const manifest = manifestIn(folder) ?? {};
  const { name = "", version = "", license } = manifest;
  if (license === undefined) {
    throw new Error(
      `expected ${name} ${version} to declare its license in package.json, found none`,
    );
  }
  const texts = readdirSync(folder)
    .filter((file) => LICENSE_FILE.test(file))
    .toSorted()
    .map((file) => readFileSync(join(folder, file), "utf8").trim())
    .filter((text) => text !== "");
  const headers = copyrightHeadersOf(bundled);
  if (texts.length === 0) {
    const ids = license.replaceAll(/[()]/g, "").split(" AND ");
    texts.push(...ids.map((id) => deriveLicenseText(id, manifest, headers)));
  }
  return { name, version, license, text: [...new Set([...texts, ...headers])].join("\n\n") };
}

/** Returns the copyright comments that bundling removes. They may name further holders and terms. */
function copyrightHeadersOf(files: readonly string[]): string[] {
  return files
    .map((file) => LEADING_COMMENT.exec(readFileSync(file, "utf8"))?.[1]?.trim() ?? "")
    .filter((comment) => /copyright/i.test(comment))
    .toSorted();
}

/** Returns the text of a license for a package that was published without its license file. */
function deriveLicenseText(id: string, manifest: Manifest, headers: readonly string[]): string {
  const { name, version, author, authors } = manifest;
  if (id === "Apache-2.0") return readFileSync(OWN_LICENSE_PATH, "utf8").trim();
  const holder = typeof author === "object" ? author.name : (author ?? authors?.join(", "));
  if (id === "MIT" && holder !== undefined) return `Copyright (c) ${holder}\n\n${readMitTerms()}`;
  const bsd = headers.find((header) => header.includes("Redistribution and use in source"));
  if (id.startsWith("BSD-") && bsd !== undefined) return bsd;
  throw new Error(
    `expected ${name} ${version} to include the text of its license ${id}, found none; ` +
      "derive that text in apps/web/bin/notices.ts, or replace the package",
  );
}

/** Reads the terms of the MIT license, which are the same for every holder, from React's copy. */
function readMitTerms(): string {
  const folder = folderOf(createRequire(import.meta.url).resolve("react"));
  const text = readFileSync(join(folder, "LICENSE"), "utf8");
  return /Permission is hereby granted[^]*/.exec(text)![0].trim();
}
