/** Bundles the scenarios with a copy of the nodes' code in which each marked statement has a probe. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { parseAst } from "vitest/node";
import { extractFunction, ROOT } from "../../../apps/web/bin/extract-function.ts";
import type { CodeLocation } from "../../../packages/lessons/src/rules/code-locations.ts";
import type * as Scenarios from "./scenarios.ts";

interface Syntax {
  readonly type: string;
  readonly start: number;
  readonly end: number;
}

interface Probe extends Syntax {
  readonly path: string;
  readonly id: string;
}

/** The expression for the node that runs a file. Any other file runs within a step of its core. */
const NODE_IDS: Readonly<Record<string, string>> = {
  "packages/services/src/request-path/dispatcher.ts": "this.#node.basicStatus().id",
  "packages/services/src/request-path/reads.ts": "this.#requests.host.nodeId",
};

/** Lists the statements and the calls of a syntax tree, each before its children. */
function partsOf(tree: unknown): Syntax[] {
  if (typeof tree !== "object" || tree === null) return [];
  const own = tree as Syntax;
  const isPart = /^(VariableDeclaration|CallExpression|(?!Block)\w+Statement)$/u.test(own.type);
  return [...(isPart ? [own] : []), ...Object.values(tree).flatMap((each) => partsOf(each))];
}

/**
 * Returns a probe for every statement that begins in a mark. A mark inside a statement gets one for
 * its call, or else for that statement.
 */
function probesOf(location: CodeLocation): readonly Probe[] {
  const { path } = location;
  const source = readFileSync(join(ROOT, path), "utf8");
  // The declaration in the head of a loop cannot take a probe.
  const parts = partsOf(parseAst(source, { lang: "ts" })).filter(
    ({ start }) => !source.endsWith("for (", start),
  );
  return extractFunction(location)!.rows.flatMap(({ text, line, markLength }) => {
    if (markLength === undefined) return [];
    const from = source.indexOf(text, source.split("\n", line - 1).join("\n").length);
    const inside = parts.filter(({ start }) => from <= start && start < from + markLength);
    const statements = inside.filter(({ type }) => type !== "CallExpression");
    const fallback = inside[0] ?? parts.findLast(({ start, end }) => start < from && from < end)!;
    return (statements.length > 0 ? statements : [fallback]).map(({ type, start, end }) => {
      const id = `${path}:${line} ${source.slice(start, end).split("\n")[0]}`;
      return { type, start, end, path, id };
    });
  });
}

function withProbes(source: string, probes: readonly Probe[]): string {
  const insertions = probes.flatMap(({ type, start, end, path, id }): [number, string][] => {
    const call = `reportProbe(${JSON.stringify(id)}, ${NODE_IDS[path] ?? "undefined"})`;
    if (type === "VariableDeclaration") return [[start, `${call};`]];
    const isCall = type === "CallExpression";
    return [
      [start, isCall ? `(${call},` : `{${call};`],
      [end, isCall ? ")" : "}"],
    ];
  });
  let text = source;
  for (const [at, added] of insertions.toSorted(([a], [b]) => b - a))
    text = text.slice(0, at) + added + text.slice(at);
  const recorder = JSON.stringify(join(import.meta.dirname, "probe-recorder.ts"));
  return `import { reportProbe } from ${recorder};${text}`;
}

async function importWithProbes(probes: readonly Probe[]): Promise<typeof Scenarios> {
  const distinct = new Map(probes.map((probe) => [probe.id, probe]));
  const load = ({ path }: { readonly path: string }) => {
    const own = [...distinct.values()].filter((probe) => join(ROOT, probe.path) === path);
    if (own.length === 0) return undefined;
    return { contents: withProbes(readFileSync(path, "utf8"), own), loader: "ts" as const };
  };
  const directory = mkdtempSync(join(tmpdir(), "probes-"));
  const outfile = join(directory, "scenarios.mjs");
  try {
    await build({
      entryPoints: [join(import.meta.dirname, "scenarios.ts")],
      bundle: true,
      format: "esm",
      platform: "node",
      outfile,
      plugins: [{ name: "probes", setup: (bundler) => bundler.onLoad({ filter: /\.ts$/ }, load) }],
    });
    return (await import(pathToFileURL(outfile).href)) as typeof Scenarios;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** Returns a function that checks a scenario or a seed against the marks of a table of code. */
export async function instrument(table: Readonly<Record<string, readonly CodeLocation[]>>) {
  const probes = new Map(
    Object.entries(table).map(([name, all]) => [name, all.flatMap((each) => probesOf(each))]),
  );
  const { coverageOf } = await importWithProbes([...probes.values()].flat());
  return (scenario: string | number) =>
    coverageOf(scenario, (code) => probes.get(code)!.map(({ id }) => id));
}
