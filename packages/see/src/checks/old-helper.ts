/**
 * The helpers of releases up to 0.6.0 print private fields, arrays and maps as `{}`, which makes
 * different commands look equal. Later helpers put `lossless` in their `start` event.
 */
import { isEmptyObject, type JsonObject } from "../events.ts";
import { canonicalCommandText, nodeNameOf } from "../fields.ts";

/** Only the format of `life` shows that a helper printed an event. */
const HELPER_LIFE = /^(?:[0-9a-f]{12}|[0-9a-f]{16}-\d+|-?\d{10,}|0\.\d+)$/;
/** An empty object, or the default text of an object in Python or Java. */
const REMAINS = /\{\}| object>|java\.nio\.\w+\[|Optional\[\[?[\w.$]+\]/;

/** Returns true if an old helper may have dropped the content of an event's commands or message. */
export function mayLackContent({ life, log, command, message }: JsonObject): boolean {
  if (!HELPER_LIFE.test(nodeNameOf(life) ?? "")) return false;
  // An entry without any field is a placeholder, or else is refused for its missing term.
  const entries = Array.isArray(log) ? log.filter((entry) => !isEmptyObject(entry)) : [];
  return isEmptyObject(message) || REMAINS.test(canonicalCommandText([entries, command]));
}
