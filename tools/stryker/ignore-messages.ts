/**
 * A Stryker plugin that ignores the message strings of assertions and errors. The core's behavior
 * does not depend on them, and a test that compared them would only repeat them.
 */

/** The subset of Babel's NodePath that this plugin uses. */
interface Path {
  readonly node: {
    readonly type: string;
    readonly operator?: string;
    readonly callee?: { readonly name?: string };
  };
  readonly parentPath: Path | null;
}

const WITH_MESSAGE = new Set(["assert", "fail", "unreachable", "AssertionError", "RangeError"]);

export const strykerPlugins = [
  {
    kind: "Ignore",
    name: "messages",
    value: {
      shouldIgnore(path: Path): string | undefined {
        if (!/^(String|Template)Literal$/.test(path.node.type)) return undefined;
        let parent = path.parentPath;
        // Skip enclosing `+` expressions, because a long message may be concatenated from several
        // literals.
        while (parent?.node.operator === "+") parent = parent.parentPath;
        const isMessage = WITH_MESSAGE.has(parent?.node.callee?.name ?? "");
        return isMessage ? "the message of an assertion or error" : undefined;
      },
    },
  },
];
