/**
 * Checks that a program can import each type that a library's parameters and return values have. For
 * `raftarium/server`, the same holds for fields. The fields of the other libraries lead into state dumps
 * and observations, whose parts stay unnamed, and which a program reaches as `Type["field"]`.
 */
import { globSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { ModifierFlags, SyntaxKind, type Node } from "typescript/ast";
import { API, ModuleKind, SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";
import { expect, test } from "vitest";

const root = join(import.meta.dirname, "../..");
const NAMED_TYPES =
  SymbolFlags.Class | SymbolFlags.Interface | SymbolFlags.TypeAlias | SymbolFlags.Enum;
/** Other packages export their own types, and a protobuf message's type comes from its descriptor. */
const FOREIGN = /\/(node_modules|gen)\/|\/lib\.[\w.]+\.d\.ts$/;

interface Declaration extends Node {
  readonly name?: Node;
  readonly body?: Node;
  readonly initializer?: Node;
  readonly parameters?: readonly Node[];
  readonly modifierFlags?: number;
}

/** Returns the names in a declaration's signatures, or in all of it, except in code and private members. */
function listNames(node: Declaration, listsAll: boolean): Node[] {
  const { kind, name, body, initializer, parameters, modifierFlags = 0 } = node;
  const isPrivate =
    name?.kind === SyntaxKind.PrivateIdentifier || (modifierFlags & ModifierFlags.Private) !== 0;
  if (isPrivate) return [];
  if (kind === SyntaxKind.Identifier) return listsAll ? [node] : [];
  const names: Node[] = [];
  node.forEachChild((child) => {
    const isCode =
      child === body || (child === initializer && child.kind !== SyntaxKind.ArrowFunction);
    if (!isCode && child !== name)
      names.push(...listNames(child, listsAll || parameters !== undefined));
  });
  return names;
}

test("the libraries export every type in their public signatures", () => {
  using api = new API({ cwd: root });
  const files = globSync(join(root, "apps/raftarium/libraries/*.ts"));
  const program = api.createProgram(files, { module: ModuleKind.NodeNext });
  const { checker } = program.getProject();
  const resolve = (symbol: TypeSymbol): TypeSymbol =>
    (symbol.flags & SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
  const libraries = files.map((file) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    return {
      name: basename(file, ".ts"),
      symbols: checker.getExportsOfModule(module).map(resolve),
    };
  });
  const exported = new Set(libraries.flatMap(({ symbols }) => symbols));
  const checked = new Set<string>();
  const missing = new Set<string>();
  for (const { name, symbols } of libraries) {
    const declarations = symbols.flatMap((symbol) => symbol.declarations);
    const names = declarations
      .filter(({ path }) => !FOREIGN.test(path))
      .flatMap((declaration) => listNames(declaration.resolve()!, name === "server"));
    for (const found of checker.getSymbolAtLocation(names)) {
      const type = found && resolve(found);
      if (type === undefined || (type.flags & NAMED_TYPES) === 0) continue;
      const { path } = type.declarations[0]!;
      checked.add(type.name);
      if (!exported.has(type) && !FOREIGN.test(path))
        missing.add(`raftarium/${name} lacks ${type.name} of ${relative(root, path)}`);
    }
  }
  expect([...checked]).toEqual(expect.arrayContaining(["CommandRecord", "CommandRejection"]));
  expect([...missing]).toEqual([]);
});
