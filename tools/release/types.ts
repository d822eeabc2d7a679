/**
 * Lists the members of a release's exported types, and finds those that a later build lacks. A line
 * is a path in the type graph with the kinds of value at its end: `server/Peer .id : number`.
 */
import type { Type } from "typescript/sync";
import { kindsOf, type Edge, type TypeGraph } from "./type-graph.ts";

/**
 * The paths behind which nothing is public: the internal modules that `Sabotage` replaces, and a dump
 * of the core, which only the version that wrote it can interpret.
 */
const OPAQUE = /^(simulator\/Sabotage|node\/CoreImage) \.\w+$/;
/** Programs of 0.2.0 read `join` as a boolean, and later ones assign an address, so only `any` serves both. */
const UNTYPED = /^server\/Node(Options|Settings) \.join$/;
/** Generic methods can produce new types without end. */
const DEPTH_MAX = 10;
const STEP = /(?:"(?:\\.|[^"\\])*"|[^\s"])+/g;

const typesOf = (edges: readonly Edge[]): Type[] => edges.flatMap(({ type }) => type ?? []);

/** Returns the kinds of value that the edges lead to, and `optional` if the member may be omitted. */
function traitsOf(edges: readonly Edge[]): string[] {
  const all = new Set(typesOf(edges).flatMap(kindsOf));
  const kinds = all.has("unknown") ? ["unknown"] : [...all].toSorted();
  return edges.some(({ isOptional }) => isOptional === true) ? [...kinds, "optional"] : kinds;
}

/** Lists the members of each type once, under the shortest path to it. */
export function listTypes(graph: TypeGraph): string[] {
  const listed = new Set<Type>();
  const lines: string[] = [];
  const queue = [{ steps: [] as string[], edges: graph.roots }];
  for (const { steps: parent, edges } of queue) {
    for (const step of new Set(edges.map((edge) => edge.step))) {
      // The step that selected a variant already names its tag.
      if (parent.at(-1)?.startsWith(`{${step.slice(1)}=`) === true) continue;
      const [steps, group] = [[...parent, step], edges.filter((edge) => edge.step === step)];
      const [path, traits] = [steps.join(" "), traitsOf(group)];
      lines.push(traits.length === 0 ? path : `${path} : ${traits.join(" ")}`);
      if (OPAQUE.test(path) || steps.length === DEPTH_MAX) continue;
      const types = typesOf(group).map((type) => graph.definedPartOf(type));
      if (parent.length > 0 && types.every((type) => listed.has(type))) continue;
      for (const type of types) listed.add(type);
      queue.push({ steps, edges: types.flatMap((type) => graph.edgesOf(type)) });
    }
  }
  return lines;
}

/** Returns the edges that a step selects, also from a type that has become a union or has ceased to be one. */
function follow(graph: TypeGraph, type: Type, step: string): Edge[] {
  return [...graph.edgesOf(type), ...(step.startsWith("{") ? graph.tagsOf(type) : [])].flatMap(
    (edge) => {
      if (edge.step === step) return edge;
      return edge.step.startsWith("{") && !step.startsWith("{")
        ? follow(graph, edge.type!, step)
        : [];
    },
  );
}

/** A parameter may accept more, and a result may have fewer kinds. Programs both read and write members. */
function isCompatible(
  steps: readonly string[],
  released: readonly string[],
  current: readonly string[],
): boolean {
  if (released.includes("optional") && !current.includes("optional")) return false;
  if (current.includes("any")) return released.includes("any") || UNTYPED.test(steps.join(" "));
  const isWider = current.some((trait) => trait !== "optional" && !released.includes(trait));
  const isNarrower = released.some(
    (trait) => !current.includes(trait) && !(trait === "undefined" && current.includes("optional")),
  );
  if (steps.at(-1)!.endsWith("()")) return !isWider || released.join() === "undefined";
  const isArgument = steps.filter((step) => /\(\d+\)$/.test(step)).length % 2 === 1;
  return !isNarrower && (isArgument || !isWider);
}

/** Returns a message for each line of a record that the graph does not satisfy. */
export function findTypeBreaks(graph: TypeGraph, lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const [, path = "", traits] = /^(.*?)(?: : ([a-z ]+))?$/.exec(line)!;
    const steps = path.match(STEP)!;
    let edges = graph.roots.filter(({ step }) => step === steps[0]);
    for (const step of steps.slice(1))
      edges = typesOf(edges).flatMap((type) => follow(graph, type, step));
    if (edges.length === 0) return `${path} is missing`;
    const current = traitsOf(edges);
    if (traits === undefined || isCompatible(steps, traits.split(" "), current)) return [];
    return `${path} was "${traits}", and is "${current.join(" ")}"`;
  });
}
