/** Paths as people write them in a file that no shell reads: `~/raft`, `$HOME/raft`. */
import { homedir } from "node:os";
import { join } from "node:path";

/** What a path may refer to. */
export interface PathContext {
  /** Null: there is none. */
  readonly home: string | null;
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly exists: (path: string) => boolean;
}

export interface ExpandedPath {
  readonly path: string;
  /** Why it can't be used. */
  readonly mistake?: string;
  /** What the reader should know of it. */
  readonly warning?: string;
}

/** `\$` is a dollar sign, as in a shell. */
const VARIABLE = /\\\$|\$(?:\{(\w+)\}|([A-Za-z_]\w*))/g;

/** Null for a user whom the system doesn't know, as in a container, if HOME is not set either. */
export function homeOf(): string | null {
  try {
    return homedir();
  } catch {
    return null;
  }
}

/** `~` and variables stand for what a shell would put there; `./~` and `\$` for themselves. */
export function expandPath(text: string, context: PathContext): ExpandedPath {
  const { home, variables, exists } = context;
  const unset: string[] = [];
  const filled = text.replaceAll(VARIABLE, (whole, braced?: string, bare?: string) => {
    if (whole === String.raw`\$`) return "$";
    const value = variables[braced ?? bare ?? ""];
    if (value === undefined || value === "") unset.push(whole);
    return value ?? "";
  });
  const isAtHome = /^~(?=\/|$)/.test(filled);
  const path = isAtHome && home !== null ? join(home, filled.slice(1)) : filled;
  const isNamed = /^~[^/]/.test(text);
  if (path === text && !isNamed && !isAtHome) return { path };
  // Released versions took it literally: data that a node has there must stay its own.
  if (exists(text)) {
    const meant = isNamed || unset.length > 0 || path === text ? "" : `, not ${path}`;
    return {
      path: text,
      warning: `${text}: a folder of exactly this name exists and is used${meant}`,
    };
  }
  if (isNamed) {
    const mistake = `expected a whole path, or ~/ for ${home ?? "your home"}, got ${text} (./${text} is a folder of that name)`;
    return { path: text, mistake };
  }
  if (unset.length > 0) {
    return { path: text, mistake: `expected ${unset.join(" and ")} to be set, got nothing` };
  }
  if (isAtHome && home === null) {
    const mistake = `expected a home directory for ${text}, found none; set HOME, or write the whole path`;
    return { path: text, mistake };
  }
  return { path };
}
