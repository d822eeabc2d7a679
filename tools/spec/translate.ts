/**
 * Translates the pure definitions of a Quint specification into JavaScript functions. Quint's own
 * evaluator would need days for the traces of 1,000 seeds. A test compares the two evaluators.
 *
 * Local values are evaluated eagerly, whereas Quint evaluates them on first use. An operator that
 * is not listed here is an error.
 */
import { compileFunction } from "node:vm";
import { isEqual, UNIT, ValueSet } from "./values.ts";

/** The syntax tree that `quint parse --out` writes. */
type Expression =
  | { readonly kind: "bool" | "int" | "str"; readonly value: boolean | number | string }
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "app"; readonly opcode: string; readonly args: readonly Expression[] }
  | { readonly kind: "let"; readonly opdef: Definition; readonly expr: Expression }
  | {
      readonly kind: "lambda";
      readonly params: readonly { readonly name: string }[];
      readonly expr: Expression;
    };

interface Definition {
  readonly kind: "def";
  readonly name: string;
  readonly qualifier: string;
  readonly expr: Expression;
}

export interface Module {
  readonly declarations: readonly (Definition | { readonly kind: "other" })[];
}

export interface TranslationOptions {
  /** Functions of one record whose results are cached, because they are called in every step. */
  readonly cached: readonly string[];
  /**
   * The name of a rule to disable by treating it as always true. A rule is a pair
   * `"name" -> condition`.
   */
  readonly removedRule: string | null;
}

export interface Translation {
  readonly definitions: Readonly<Record<string, unknown>>;
  readonly rules: readonly string[];
}

/** The JavaScript for each operator. `$0` stands for the first argument, and `$*` for all. */
const OPERATORS: Readonly<Record<string, string>> = {
  not: "!$0",
  ite: "($0 ? $1 : $2)",
  iadd: "($0 + $1)",
  isub: "($0 - $1)",
  imul: "($0 * $1)",
  iuminus: "(-$0)",
  ilt: "($0 < $1)",
  ilte: "($0 <= $1)",
  igt: "($0 > $1)",
  igte: "($0 >= $1)",
  variant: "({ tag: $0, value: $1 })",
  field: "$0[$1]",
  item: "$0[$1 - 1]",
  List: "[$*]",
  range: "range($0, $1)",
  length: "$0.length",
  nth: "defined($0[$1])",
  head: "defined($0[0])",
  tail: "slice($0, 1)",
  slice: "slice($0, $1, $2)",
  append: "[...$0, $1]",
  concat: "$0.concat($1)",
  select: "$0.filter($1)",
  foldl: "$0.reduce($2, $1)",
  indices: "new ValueSet(range(0, $0.length))",
  Set: "ValueSet.of([$*])",
  to: "new ValueSet(range($0, $1 + 1))",
  size: "$0.items.length",
  in: "$1.has($0)",
  union: "$0.union($1)",
  intersect: "$0.intersect($1)",
  exclude: "$0.exclude($1)",
  subseteq: "$0.isSubsetOf($1)",
  filter: "$0.filter($1)",
  map: "ValueSet.of($0.items.map($1))",
  flatten: "ValueSet.of($0.items.flatMap((set) => set.items))",
  exists: "$0.items.some($1)",
  forall: "$0.items.every($1)",
  fold: "$0.items.reduce($2, $1)",
  Map: "new Map([$*])",
  setToMap: "new Map($0.items)",
  mapBy: "mapBy($0, $1)",
  keys: "new ValueSet([...$0.keys()])",
  get: "defined($0.get($1))",
  put: "new Map($0).set($1, $2)",
};

const RUNTIME = {
  ValueSet,
  UNIT,
  isEqual,
  range(start: number, end: number): number[] {
    if (start > end) throw new RangeError(`expected a range, got ${start} to ${end}`);
    const numbers: number[] = [];
    for (let at = start; at < end; at += 1) numbers.push(at);
    return numbers;
  },
  slice(list: readonly unknown[], start: number, end = list.length): unknown[] {
    if (start >= 0 && start <= end && end <= list.length) return list.slice(start, end);
    throw new RangeError(`expected a slice of ${list.length} elements, got ${start} to ${end}`);
  },
  defined(value: unknown): unknown {
    if (value === undefined) throw new RangeError("expected an element or a key, found none");
    return value;
  },
  mapBy: (keys: ValueSet, valueOf: (key: unknown) => unknown): Map<unknown, unknown> =>
    new Map(keys.items.map((key) => [key, valueOf(key)])),
  cache(compute: (record: object) => unknown): (record: object) => unknown {
    const results = new WeakMap<object, unknown>();
    return (record) => results.get(record) ?? results.set(record, compute(record)).get(record);
  },
};

/** @throws Error if the specification uses an operator that has no translation. */
export function translate(modules: readonly Module[], options: TranslationOptions): Translation {
  const translator = new Translator(options.removedRule);
  const definitions = modules
    .flatMap(({ declarations }) => declarations)
    .filter((declaration) => declaration.kind === "def")
    // The constructors of variants are pure too, although Quint does not mark them so.
    .filter(({ name, qualifier }) => qualifier.startsWith("pure") || /^[A-Z]/.test(name));
  const scope = new Map(definitions.map(({ name }) => [name, `${name}_0`]));
  const statements = definitions.map(({ name, expr }) => {
    const code = translator.expression(expr, scope);
    return `const ${name}_0 = ${options.cached.includes(name) ? `cache(${code})` : code};`;
  });
  const exports = definitions.map(({ name }) => `${name}: ${name}_0`);
  const source = `${statements.join("\n")}\nreturn { ${exports.join(", ")} };`;
  const link = compileFunction(source, Object.keys(RUNTIME), { filename: "specification" });
  const values = Reflect.apply(link, null, Object.values(RUNTIME)) as Record<string, unknown>;
  return { definitions: values, rules: [...translator.rules] };
}

/** Maps each Quint name to a unique JavaScript name, because Quint lets a local name shadow another. */
type Scope = ReadonlyMap<string, string>;

class Translator {
  readonly rules = new Set<string>();
  readonly #removedRule: string | null;
  #nameCount = 0;

  constructor(removedRule: string | null) {
    this.#removedRule = removedRule;
  }

  expression(node: Expression, scope: Scope): string {
    switch (node.kind) {
      case "name":
        return scope.get(node.name) ?? unknownName(node.name);
      case "app":
        return this.#application(node.opcode, node.args, scope);
      case "let":
        return `(() => { ${this.#body(node, scope)} })()`;
      case "lambda": {
        const inner = new Map(scope);
        const params = node.params.map(({ name }) => this.#declare(name, inner));
        return `((${params.join(", ")}) => { ${this.#body(node.expr, inner)} })`;
      }
      default:
        return JSON.stringify(node.value);
    }
  }

  #declare(name: string, scope: Map<string, string>): string {
    this.#nameCount += 1;
    scope.set(name, `${name}_${this.#nameCount}`);
    return scope.get(name)!;
  }

  /** Returns statements that end by returning the expression's value. */
  #body(node: Expression, scope: Scope): string {
    if (node.kind === "app" && node.opcode === "matchVariant") return this.#match(node.args, scope);
    if (node.kind !== "let") return `return ${this.expression(node, scope)};`;
    const inner = new Map(scope);
    const value = this.expression(node.opdef.expr, scope);
    return `const ${this.#declare(node.opdef.name, inner)} = ${value}; ${this.#body(node.expr, inner)}`;
  }

  #match([subject, ...arms]: readonly Expression[], scope: Scope): string {
    const variant = this.#declare("variant", new Map());
    const cases = pairs(arms.map((arm) => this.expression(arm, scope))).map(
      ([tag, handler]) =>
        `${tag === '"_"' ? "default" : `case ${tag}`}: return ${handler}(${variant}.value);`,
    );
    const value = this.expression(subject!, scope);
    return `const ${variant} = ${value}; switch (${variant}.tag) { ${cases.join(" ")} }`;
  }

  #application(opcode: string, nodes: readonly Expression[], scope: Scope): string {
    if (opcode === "matchVariant") return `(() => { ${this.#match(nodes, scope)} })()`;
    const args = nodes.map((node) => this.expression(node, scope));
    if (scope.has(opcode)) return `${scope.get(opcode)}(${args.join(", ")})`;
    switch (opcode) {
      case "and":
        return `(${args.join(" && ")})`;
      case "or":
        return `(${args.join(" || ")})`;
      case "eq":
      case "neq":
        return `${opcode === "neq" ? "!" : ""}isEqual(${args.join(", ")})`;
      case "Rec":
        return `({ ${pairs(args)
          .map(([name, value]) => `${name}: ${value}`)
          .join(", ")} })`;
      case "with": {
        // Quint expands a spread into one nested `with` per field. Merge them, so that the record
        // is copied only once.
        const [record, name, value] = args;
        const isNested = nodes[0]!.kind === "app" && nodes[0]!.opcode === "with";
        return `${isNested ? record!.slice(0, -" })".length) : `({ ...${record}`}, ${name}: ${value} })`;
      }
      case "Tup":
        return this.#tuple(nodes, args);
      default: {
        const template = OPERATORS[opcode] ?? unknownName(opcode);
        const argumentAt = (_: string, at: string): string =>
          at === "*" ? args.join(", ") : args[Number(at)]!;
        return `(${template.replaceAll(/\$([\d*])/g, argumentAt)})`;
      }
    }
  }

  #tuple([first]: readonly Expression[], args: readonly string[]): string {
    if (first === undefined) return "UNIT";
    if (first.kind !== "str") return `[${args.join(", ")}]`;
    this.rules.add(String(first.value));
    return `[${args[0]}, ${first.value === this.#removedRule ? "true" : args[1]}]`;
  }
}

function pairs(items: readonly string[]): [string, string][] {
  return items.flatMap((item, at) => (at % 2 === 0 ? [[item, items[at + 1]!]] : []));
}

function unknownName(name: string): never {
  throw new Error(
    `cannot translate "${name}": expected a pure definition or a known operator. ` +
      "Add the operator to tools/spec/translate.ts.",
  );
}
