/**
 * Presents the exported types of a checkout as a graph, by asking the compiler. An edge is a step
 * that a program can take, so the names of unexported types do not matter:
 *
 *     .name   a member             ()     the result of a call     <0>          a type argument
 *     ="x"    a literal value      (0)    a parameter              {kind="x"}   a variant of a union
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { API, SignatureKind, SymbolFlags, TypeFlags } from "typescript/sync";
import type { Checker, Project, Symbol as TypeSymbol, Type } from "typescript/sync";
import type { Checkout } from "./checkout.ts";

export interface Edge {
  readonly step: string;
  /** The type that the step leads to. A literal value leads nowhere. */
  readonly type?: Type | undefined;
  readonly isOptional?: boolean;
}

/** The types of JSON documents that take too long to produce in a test. */
const JSON_TYPES = ["DrillReport"];

const KINDS = {
  any: TypeFlags.Any,
  unknown: TypeFlags.Unknown | TypeFlags.InstantiableNonPrimitive,
  undefined: TypeFlags.VoidLike,
  null: TypeFlags.Null,
  boolean: TypeFlags.BooleanLike,
  number: TypeFlags.NumberLike,
  bigint: TypeFlags.BigIntLike,
  string: TypeFlags.StringLike,
  never: TypeFlags.Never,
};

/** Other projects own their declarations, and `buf breaking` covers the generated ones. */
function isForeign(symbol: TypeSymbol | undefined): boolean {
  const [declaration] = symbol?.declarations ?? [];
  return (
    declaration !== undefined && /\/node_modules\/|\/src\/gen\/|\.d\.ts$/.test(declaration.path)
  );
}

const variantsOf = (type: Type): readonly Type[] => (type.isUnionType() ? type.getTypes() : [type]);

function kindOf(type: Type): string {
  // An intersection has the kind of its primitive part. `Omittable` adds `void` only as a marker.
  const parts = type.isIntersectionType()
    ? type.getTypes().filter(({ flags }) => flags !== TypeFlags.Void)
    : [type];
  const found = Object.entries(KINDS).find(([, kind]) =>
    parts.some(({ flags }) => (flags & kind) !== 0),
  );
  return found?.[0] ?? "object";
}

/** Returns the kinds of value that a type has, such as `number` and `undefined`. */
export const kindsOf = (type: Type): string[] => variantsOf(type).map(kindOf);

export class TypeGraph implements Disposable {
  /** The exports, as steps such as `server/NodeOptions` for a type or `server.startNode` for a value. */
  readonly roots: readonly Edge[];
  readonly #api = new API();
  readonly #project: Project;
  readonly #checker: Checker;
  readonly #edges = new Map<Type, readonly Edge[]>();

  constructor(checkout: Checkout) {
    const libraries = checkout
      .find("apps/raftarium/libraries/*.ts")
      .map((file) => checkout.path(file));
    const documents = [...checkout.sources]
      .filter(([, text]) => JSON_TYPES.some((name) => text.includes(`export interface ${name} `)))
      .map(([file]) => checkout.path(file));
    this.#project = this.#open(checkout, [...libraries, ...documents]);
    this.#checker = this.#project.checker;
    this.roots = [
      ...libraries.flatMap((file) => this.#exportsOf(file, basename(file, ".ts"))),
      ...documents
        .flatMap((file) => this.#exportsOf(file, "json"))
        .filter(({ step }) => JSON_TYPES.includes(basename(step))),
    ];
  }

  [Symbol.dispose](): void {
    this.#api.close();
  }

  #open(checkout: Checkout, files: readonly string[]): Project {
    const directory = mkdtempSync(join(tmpdir(), "raftarium-types-"));
    const config = join(directory, "tsconfig.json");
    const compilerOptions = { typeRoots: [checkout.path("node_modules/@types")] };
    try {
      writeFileSync(
        config,
        JSON.stringify({ extends: checkout.path("tsconfig.node.json"), compilerOptions, files }),
      );
      return this.#api.createSnapshot({ openProjects: [config] }).getProjects()[0]!;
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  #exportsOf(file: string, library: string): Edge[] {
    const checker = this.#checker;
    const module = checker.getSymbolAtLocation(this.#project.program.getSourceFile(file)!)!;
    // Unlike the exports, the members of the module's object omit a class that `export type` exports.
    const values = checker.getPropertiesOfType(checker.getTypeOfSymbol(module));
    const types = checker.getExportsOfModule(module).flatMap((exported) => {
      const symbol =
        (exported.flags & SymbolFlags.Alias) === 0 ? exported : checker.getAliasedSymbol(exported);
      if ((symbol.flags & SymbolFlags.Type) === 0) return [];
      return { step: `${library}/${exported.name}`, type: checker.getDeclaredTypeOfSymbol(symbol) };
    });
    return [
      ...types,
      ...values.map((value) => ({
        step: `${library}.${value.name}`,
        type: checker.getTypeOfSymbol(value),
      })),
    ];
  }

  /** Returns a type without `undefined` and `null`. */
  definedPartOf(type: Type): Type {
    return type.isUnionType() ? this.#checker.getNonNullableType(type) : type;
  }

  edgesOf(type: Type): readonly Edge[] {
    const edges =
      this.#edges.get(type) ?? this.#findEdges(type).map((edge) => this.#constrained(edge));
    this.#edges.set(type, edges);
    return edges;
  }

  /** Replaces a type parameter with its constraint, so that a method may become generic. */
  #constrained(edge: Edge): Edge {
    const { type } = edge;
    if (type === undefined || (type.flags & TypeFlags.InstantiableNonPrimitive) === 0) return edge;
    return { ...edge, type: this.#checker.getBaseConstraintOfType(type) ?? type };
  }

  #findEdges(type: Type): readonly Edge[] {
    if (type.isStringLiteralType()) return [{ step: `=${JSON.stringify(type.value)}` }];
    if (type.isUnionType()) {
      return type.getTypes().flatMap((variant) => {
        const tags = this.tagsOf(variant);
        return tags.length > 0 ? tags : this.edgesOf(variant);
      });
    }
    if (!(type.isObjectType() || type.isIntersectionType()) || kindOf(type) !== "object") return [];
    const checker = this.#checker;
    if (type.isTypeReference() && checker.isTupleType(type)) {
      // Most tuples are constant lists, into which a release may insert an item.
      return checker.getTypeArguments(type).map((each) => ({ step: "<0>", type: each }));
    }
    if (type.isTypeReference() && isForeign(type.getSymbol())) {
      return checker
        .getTypeArguments(type)
        .map((each, position) => ({ step: `<${position}>`, type: each }));
    }
    return [
      ...this.#membersOf(type),
      ...this.#callsOf(type, SignatureKind.Call, ""),
      ...this.#callsOf(type, SignatureKind.Construct, "new"),
      ...checker
        .getIndexInfosOfType(type)
        .map(({ valueType }) => ({ step: "<0>", type: valueType })),
    ];
  }

  /** Returns the steps that select this type from a discriminated union. */
  tagsOf(type: Type): Edge[] {
    const tag = this.edgesOf(type).find(({ step }) => /^\.(kind|what|outcome)$/.test(step));
    if (tag?.type === undefined) return [];
    return this.edgesOf(tag.type)
      .filter(({ step }) => step.startsWith("="))
      .map(({ step }) => ({ step: `{${tag.step.slice(1)}${step}}`, type }));
  }

  #membersOf(type: Type): Edge[] {
    const members = this.#checker
      .getPropertiesOfType(type)
      .filter((member) => !isForeign(member) && !/#|^prototype$/.test(member.name));
    const types = members.length === 0 ? [] : this.#checker.getTypeOfSymbol(members);
    return members.map(({ name, flags }, position) => ({
      // The compiler appends a serial number to the name of a symbol.
      step: `.${/^\w+$/.test(name) ? name : JSON.stringify(name.replace(/^.*(@\w+)@\d+$/, "$1"))}`,
      type: types[position],
      isOptional: (flags & SymbolFlags.Optional) !== 0,
    }));
  }

  #callsOf(type: Type, kind: SignatureKind, prefix: string): Edge[] {
    const checker = this.#checker;
    return checker.getSignaturesOfType(type, kind).flatMap((signature) => [
      { step: `${prefix}()`, type: checker.getReturnTypeOfSignature(signature) },
      ...signature.getParameters().map((parameter, position) => ({
        step: `${prefix}(${position})`,
        type: checker.getTypeOfSymbol(parameter),
      })),
    ]);
  }
}
