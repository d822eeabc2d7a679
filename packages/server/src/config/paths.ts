/** Expands `~` and environment variables in configured paths, such as `~/raft` and `$HOME/raft`. */
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";

/** The environment in which a path is expanded. */
export interface PathContext {
  /** The home directory, or null if the user has none. */
  readonly home: string | null;
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly exists: (path: string) => boolean;
}

export interface ExpandedPath {
  readonly path: string;
  /** The reason why the path is invalid. */
  readonly error?: string;
  /** A note for the operator about a path that is valid but ambiguous. */
  readonly warning?: string;
}

/** Matches `$NAME`, `${NAME}` or the escape `\$`, which stands for a dollar sign as in a shell. */
const VARIABLE = /\\\$|\$(?:\{(\w+)\}|([A-Za-z_]\w*))/g;

/**
 * Returns the home directory, or null if HOME is empty or relative, or if it is unset and the user has
 * no passwd entry, as in some containers.
 */
export function homeDirectoryOrNull(): string | null {
  try {
    return isAbsolute(homedir()) ? homedir() : null;
  } catch {
    return null;
  }
}

/** Expands `~` and variables as a shell would. `./~` and `\$` are taken literally. */
export function expandPath(text: string, context: PathContext): ExpandedPath {
  const { home, variables, exists } = context;
  const unset: string[] = [];
  const expanded = text.replaceAll(VARIABLE, (whole, braced?: string, bare?: string) => {
    if (whole === String.raw`\$`) return "$";
    const value = variables[braced ?? bare ?? ""];
    if (value === undefined || value === "") unset.push(whole);
    return value ?? "";
  });
  const isAtHome = /^~(?=\/|$)/.test(expanded);
  const path = isAtHome && home !== null ? join(home, expanded.slice(1)) : expanded;
  const namesOtherUser = /^~[^/]/.test(text);
  if (path === text && !namesOtherUser && !isAtHome) return { path };
  // Earlier releases did not expand paths, so a node must keep using any data that it stored under
  // the literal path.
  if (exists(text)) {
    const alternative = namesOtherUser || unset.length > 0 || path === text ? "" : `, not ${path}`;
    return {
      path: text,
      warning: `${text}: a directory with this literal name exists and is used${alternative}`,
    };
  }
  if (namesOtherUser) {
    const error = `expected an absolute path, or ~/ for ${home ?? "your home directory"}, got ${text} (write ./${text} for a directory with that name)`;
    return { path: text, error };
  }
  if (unset.length > 0) {
    return { path: text, error: `expected ${unset.join(" and ")} to be set, got nothing` };
  }
  if (isAtHome && home === null) {
    const error = `expected a home directory for ${text}, found none; set HOME, or use an absolute path`;
    return { path: text, error };
  }
  return { path };
}
