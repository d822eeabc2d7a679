/**
 * Keeps the released path of `pnpm see` working for scripts that run it from a lab's folder. The
 * import is a URL because `apps/see` depends on this package.
 */
await import(new URL("../../../see/src/main.ts", import.meta.url).href);
