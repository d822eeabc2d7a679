/**
 * The log of an embedded node. It goes to the host program's logger. Without one, the lines that need
 * attention become process warnings: those whose field `warning` has a code, such as `RAFTARIUM_EXCEPTION`.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import type { Logger } from "./api.ts";

const LEVELS = ["trace", "debug", "info", "warn", "error", "silent"];
const METHODS = ["info", "warn", "error"] as const;

/** Each code gets this many warnings in a window, so that a frequent one hides no other. */
const WARNINGS_PER_WINDOW_MAX = 10;
const WINDOW_MS = 60_000;
const LIMIT_NOTICE =
  " (further warnings with this code are omitted for up to a minute; pass a logger to see all)";

/** @throws TypeError if `given` is neither a logger nor undefined */
export function createEmbeddedLog(
  given: unknown,
  { id, log }: Pick<NodeConfig, "id" | "log">,
): Log {
  const logger = given === undefined ? createWarningLogger(id) : checkLogger(given);
  // A logger may take its fields from the async context, which must not be that of some request.
  const inContext = AsyncLocalStorage.snapshot();
  const writer = (level: keyof Logger) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(log.level)) return ignore;
    return (first: unknown, message = ""): void => {
      const [fields, text] = typeof first === "string" ? [{}, first] : [first as object, message];
      try {
        inContext(() => logger[level]({ nodeId: id, ...fields }, text));
      } catch {
        // A failure to log must not stop the node.
      }
    };
  };
  const error = writer("error");
  return { debug: ignore, info: writer("info"), warn: writer("warn"), error, fatal: error };
}

function checkLogger(given: unknown): Logger {
  const missing = METHODS.filter((name) => typeof (given as Logger | null)?.[name] !== "function");
  if (missing.length === 0) return given as Logger;
  throw new TypeError(
    `logger: expected an object with the methods ${METHODS.join(", ")}, such as console; ` +
      `it lacks ${missing.join(", ")}`,
  );
}

function createWarningLogger(nodeId: number): Logger {
  const windows = new Map<string, { endMs: number; count: number }>();
  const warn = (fields: { warning?: string; err?: unknown }, message: string): void => {
    const { warning: code } = fields;
    if (code === undefined) return;
    const nowMs = performance.now();
    let window = windows.get(code);
    if (window === undefined || nowMs >= window.endMs) {
      window = { endMs: nowMs + WINDOW_MS, count: 0 };
      windows.set(code, window);
    }
    window.count += 1;
    if (window.count > WARNINGS_PER_WINDOW_MAX) return;
    const notice = window.count === WARNINGS_PER_WINDOW_MAX ? LIMIT_NOTICE : "";
    const options = "err" in fields ? { code, detail: inspect(fields.err) } : { code };
    process.emitWarning(`node ${nodeId}: ${message}${notice}`, options);
  };
  return { info: ignore, warn, error: warn };
}

function ignore(): void {}
