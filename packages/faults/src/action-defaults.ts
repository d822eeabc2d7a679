/** Fills in the fields that a handwritten action file may omit. */
import { throwFaultError } from "./fault-error.ts";
import { NO_LINK_FAULT } from "./link.ts";

type Json = Readonly<Record<string, unknown>>;

const REQUEST = { nodeId: null, serializable: false, once: false, timeoutMs: 10_000 };

const isObject = (value: unknown): value is Json =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Completes the requests and links of a list's item. Anything malformed is left to the schema. */
export function withDefaults(timed: unknown, index: number): unknown {
  if (!isObject(timed) || !isObject(timed["action"])) return timed;
  function complete(given: unknown, defaults: object, others: readonly string[]): unknown {
    if (!isObject(given) || Object.keys(defaults).every((name) => name in given)) return given;
    // A default must not hide a misspelled field.
    const names = new Set([...others, ...Object.keys(defaults)]);
    const unknown = Object.keys(given).find((name) => !names.has(name));
    if (unknown !== undefined)
      throwFaultError(
        `read action ${index}`,
        `one of the fields ${[...names].join(", ")}`,
        unknown,
      );
    return { ...defaults, ...given };
  }
  const completeLink = (link: unknown): unknown =>
    complete(link, NO_LINK_FAULT, ["source", "target"]);
  const action = { ...timed["action"] };
  const { kind, link, links, request } = action;
  if (kind === "link") action["link"] = completeLink(link);
  if (kind === "links" && Array.isArray(links)) action["links"] = links.map(completeLink);
  if (kind === "request" && isObject(request)) {
    const value = request["operation"] === "put" ? {} : { value: "" };
    const defaults = { ...REQUEST, ...value, requestId: `action-${index}` };
    action["request"] = complete(request, defaults, ["operation", "key", "value", "fence"]);
  }
  return { ...timed, action };
}
