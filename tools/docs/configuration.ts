/** Generates the table of configuration keys from the schema that validates a node's file. */
import { formatSize } from "@raftarium/bytes";
import { configSchema } from "../../packages/server/src/config/schema.ts";
import { code, codeList, formatCount, table } from "./markdown.ts";

/** The part of JSON Schema that the table uses, and the schema's own `defaultText`. */
interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly description?: string;
  readonly default?: string | number | boolean;
  readonly defaultText?: string;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
}

interface Key {
  readonly schema: Schema;
  readonly isRequired: boolean;
}

function keysOf({ properties = {}, required = [] }: Schema, prefix: string): [string, Key][] {
  return Object.entries(properties).flatMap(([name, schema]): [string, Key][] =>
    schema.properties === undefined
      ? [[`${prefix}${name}`, { schema, isRequired: required.includes(name) }]]
      : keysOf(schema, `${prefix}${name}.`),
  );
}

const KEYS = new Map(keysOf(configSchema.toJSONSchema({ io: "input" }) as Schema, ""));

const formatNumber = (path: string, value: number): string =>
  /bytes/i.test(path) ? formatSize(value) : formatCount(value);

/** Returns the default of a key such as `limits.quotaBytes`, as the reference shows it. */
export function defaultOf(path: string): string {
  const key = KEYS.get(path);
  if (key === undefined) throw new Error(`expected a configuration key, got ${path}`);
  const { defaultText, default: value } = key.schema;
  if (defaultText !== undefined) return defaultText;
  if (typeof value === "number") return formatNumber(path, value);
  if (value !== undefined) return code(String(value));
  if (!key.isRequired) return "none";
  return path.includes(".") ? `required in ${code(path.split(".")[0]!)}` : "required";
}

function meaningOf(path: string, schema: Schema): string {
  const { description, minimum = 0, maximum = Number.MAX_SAFE_INTEGER } = schema;
  if (description === undefined) {
    throw new Error(
      `expected a description of ${path}, found none; add .describe() in packages/server/src/config/schema.ts`,
    );
  }
  const [min, max] = [formatNumber(path, minimum), formatNumber(path, maximum)];
  if (schema.enum !== undefined) return `${description} One of ${codeList(schema.enum)}.`;
  if (maximum < Number.MAX_SAFE_INTEGER) return `${description} Range: ${min} to ${max}.`;
  return minimum > 1 ? `${description} At least ${min}.` : description;
}

export function configurationTable(): string {
  return table(
    ["key", "default", "meaning"],
    [...KEYS].map(([path, { schema }]) => [code(path), defaultOf(path), meaningOf(path, schema)]),
  );
}
