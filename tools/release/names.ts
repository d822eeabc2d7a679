/** Lists the public names of a checkout: commands, flags, configuration keys, URL parameters and drill scenarios. */
import type * as Completion from "../../apps/raftarium/src/completion.ts";
import type * as Config from "../../packages/server/src/config/schema.ts";
import type { Checkout } from "./checkout.ts";

type Command = ReturnType<typeof Completion.COMMAND_FACTORIES.client>;

/** Includes hidden flags, because the former name of a flag is hidden. */
function namesOfCommand(command: Command, path: string): string[] {
  return [
    `command ${path}`,
    ...command.registeredArguments.flatMap(({ argChoices = [] }, position) =>
      ["", ...argChoices].map((choice) => `argument ${path} #${position + 1} ${choice}`.trim()),
    ),
    ...command.options.flatMap(({ long, short, required, optional, argChoices = [] }) => {
      const values = [
        ...(required ? [] : [""]),
        ...(required || optional ? ["VALUE"] : []),
        ...argChoices,
      ];
      return [long, short]
        .filter((flag) => flag !== undefined)
        .flatMap((flag) => values.map((value) => `flag ${path} ${flag} ${value}`.trim()));
    }),
    ...command.commands.flatMap((each) =>
      [each.name(), ...each.aliases()].flatMap((name) => namesOfCommand(each, `${path} ${name}`)),
    ),
  ];
}

interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly enum?: readonly string[];
}

function keysOf(schema: JsonSchema, path: string): string[] {
  const { properties = {}, required = [], items, anyOf = [] } = schema;
  return [
    ...(schema.enum ?? []).map((value) => `key ${path}: ${value}`),
    ...(items === undefined ? [] : keysOf(items, `${path}[]`)),
    ...anyOf.flatMap((each) => keysOf(each, path)),
    ...Object.entries(properties).flatMap(([name, inner]) => {
      const key = path === "" ? name : `${path}.${name}`;
      const optional = required.includes(name) ? [] : [`key ${key} is optional`];
      return [`key ${key}`, ...optional, ...keysOf(inner, key)];
    }),
  ];
}

/** The folders whose code reads the URLs of each server. */
const URL_READERS = {
  web: /^(apps\/web|packages\/protocol)\/|\/link-switches\.ts$/,
  playground: /^apps\/playground\//,
  node: /^packages\/server\//,
};

const QUERY = String.raw`(?:\b(?:parameters|searchParams|query)|(?:URLSearchParams|queryParametersOf)\([^()]*\))`;
const READS_PRESENCE = new RegExp(String.raw`${QUERY}\s*\.has\("([\w-]+)"`, "g");
/** Matches `query.get("x")`, `helper(query, "x")`, `PARAMETER = "x"` and a table's `parameter: "x"`. */
const READS_VALUE = new RegExp(
  String.raw`(?:${QUERY}\s*\.get(?:All)?\(|\(\s*${QUERY},\s*|PARAMETER = |parameter: )"([\w-]+)"`,
  "g",
);

/** Finds the parameters that the code reads, because a list of them could outlive that code. */
function urlParametersOf({ sources }: Checkout): string[] {
  return Object.entries(URL_READERS).flatMap(([reader, folder]) => {
    const code = [...sources]
      .flatMap(([file, text]) => (folder.test(file) ? [text] : []))
      .join("\n")
      .replaceAll(/^\s*(\/\/|\/?\*).*/gm, "");
    const find = (pattern: RegExp): string[] =>
      [...code.matchAll(pattern)].map(([, name]) => `url ${reader} ?${name}`);
    return [
      ...find(READS_PRESENCE),
      ...find(READS_VALUE).flatMap((name) => [name, `${name}=VALUE`]),
    ];
  });
}

export async function listNames(checkout: Checkout): Promise<string[]> {
  const { COMMAND_FACTORIES } = await checkout.load<typeof Completion>(
    "apps/raftarium/src/completion.ts",
  );
  const { configSchema } = await checkout.load<typeof Config>(
    "packages/server/src/config/schema.ts",
  );
  const { LESSONS } = await checkout.load<{ LESSONS: readonly { name: string }[] }>(
    "packages/lessons/src/index.ts",
  );
  const [scenarios] = checkout.find("apps/{drill/src,playground/src/drill}/scenarios/index.ts");
  const { SCENARIOS } = await checkout.load<{ SCENARIOS: readonly { name: string }[] }>(scenarios!);
  return [
    ...SCENARIOS.map(({ name }) => `scenario ${name}`),
    ...Object.keys(checkout.manifest.scripts).map((name) => `script ${name}`),
    ...Object.entries(COMMAND_FACTORIES).flatMap(([name, create]) =>
      namesOfCommand(create(), name),
    ),
    ...keysOf(configSchema.toJSONSchema({ io: "input" }) as JsonSchema, ""),
    ...urlParametersOf(checkout),
    ...LESSONS.map(({ name }) => `url web ?lesson=${name}`),
  ];
}
