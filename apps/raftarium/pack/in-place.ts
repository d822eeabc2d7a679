/**
 * Builds the package inside the repository. This is needed for installations from a git URL,
 * because they pack the repository root.
 */
import { join, resolve } from "node:path";
import { buildPackage } from "./build.ts";

const root = resolve(import.meta.dirname, "../../..");

// The default output directory is `dist`, where package.json expects the files.
await buildPackage(root, resolve(process.argv[2] ?? join(root, "dist")));
