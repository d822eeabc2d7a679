/** Imports a module that the user names, such as a state machine, wherever it is stored. */
import { existsSync, readFileSync, statSync } from "node:fs";
import module, { type LoadHookSync, type ResolveHookSync } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";

const MODULE_BYTES_MAX = 128 * 1024 * 1024;
const TYPESCRIPT_URL = /^file:[^?]*\.m?ts(\?|$)/;
/** Matches `import` and `export` statements, except those that type stripping removes. */
const ES_MODULE_SYNTAX = /^\s*(?:import|export)(?!\s+(?:type|interface)\b)[\s{*"']/m;

/**
 * Imports a JavaScript or TypeScript module. Unlike a plain `import()`, it accepts a TypeScript ES
 * module in a CommonJS package (the default of `npm init`) or under node_modules, and lets a module
 * import `raftarium/…` where that is not installed.
 *
 * @param instance each value evaluates the module again, although not the modules that it imports.
 * @param files if given, the modules that are imported by a relative path are evaluated again too,
 *   and their paths are added to it, even if they fail to load.
 * @throws Error that names the file, if it does not exist or fails to load.
 */
export async function importUserModule(
  file: string,
  instance: number = 0,
  files?: Set<string>,
): Promise<Readonly<Record<string, unknown>>> {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats?.isFile() !== true) {
    const found = stats === undefined ? "no such file" : "a directory";
    throw new Error(`expected a module at ${file}, found ${found}`);
  }
  if (stats.size > MODULE_BYTES_MAX)
    throw new Error(`expected a module of at most 128 MiB at ${file}, found a larger file`);
  const query = instance === 0 ? "" : `?instance=${instance}`;
  const url = pathToFileURL(file).href + query;
  let lastUrl = url;
  const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
    const isOwn = /^\.\.?\//.test(specifier) && context.parentURL?.endsWith(query) === true;
    if (files === undefined || !isOwn) return resolveLibrary(specifier, context, nextResolve);
    files.add(fileURLToPath(new URL(specifier, context.parentURL)));
    return nextResolve(specifier + query, context);
  };
  const load: LoadHookSync = (loaded, ...rest) => loadTypeScript((lastUrl = loaded), ...rest);
  const hooks = module.registerHooks({ resolve, load });
  try {
    return (await import(url)) as Record<string, unknown>;
  } catch (error) {
    throw new Error(`expected a module at ${file}, got an error: ${describe(error, lastUrl)}`, {
      cause: error,
    });
  } finally {
    hooks.deregister();
  }
}

/** Matches a file URL or an absolute path, and a line number. A folder's name may have parentheses. */
const PLACE = /(?:file:\/\/\S+?|(?<![\w:])(?:\/|[A-Za-z]:\\)[^\n:]*):\d+/;

/**
 * Returns an error's message and, if it is known, the line of the user's code.
 *
 * @param lastUrl the module that was loaded last, which is the one that a syntax error is in.
 */
function describe(error: unknown, lastUrl: string): string {
  if (!(error instanceof Error)) return String(error);
  const place = findPlace(error) ?? (error instanceof SyntaxError && findSyntaxError(lastUrl));
  return place ? `${error.message} (${place.replace(/\?instance=\d+/, "")})` : error.message;
}

function findPlace({ stack = "" }: Error): string | undefined {
  const [place] = PLACE.exec(stack) ?? [];
  return place?.startsWith(import.meta.url) === true ? undefined : place;
}

/** Node.js does not say where a JavaScript module's syntax error is, but its TypeScript parser does. */
function findSyntaxError(url: string): string | undefined {
  try {
    module.stripTypeScriptTypes(readFileSync(fileURLToPath(url), "utf8"), { sourceUrl: url });
    return undefined;
  } catch (error) {
    return findPlace(error as Error);
  }
}

const resolveLibrary: ResolveHookSync = (specifier, context, nextResolve) => {
  try {
    return nextResolve(specifier, context);
  } catch (error) {
    const [, name] = /^raftarium\/(\w+)$/.exec(specifier) ?? [];
    const library = name === undefined ? undefined : findOwnLibrary(name);
    if (library === undefined) throw error;
    return { url: library.href, shortCircuit: true };
  }
};

/**
 * Finds the file for `raftarium/NAME` in the checkout or installed package that contains this code.
 */
function findOwnLibrary(name: string): URL | undefined {
  // In a checkout, this code runs from its source or from the node's bundle, both three levels deep.
  return [`lib/${name}.js`, `../../../apps/raftarium/libraries/${name}.ts`]
    .map((path) => new URL(path, import.meta.url))
    .find((url) => existsSync(url));
}

const loadTypeScript: LoadHookSync = (url, context, nextLoad) => {
  if (!TYPESCRIPT_URL.test(url)) return nextLoad(url, context);
  const source = readFileSync(fileURLToPath(url), "utf8");
  const format = ES_MODULE_SYNTAX.test(source) ? "module" : "commonjs";
  if (process.features.typescript !== false && !url.includes("/node_modules/")) {
    if (format === "commonjs") return nextLoad(url, context);
    return { format: "module-typescript", source, shortCircuit: true };
  }
  return { format, source: module.stripTypeScriptTypes(source), shortCircuit: true };
};
