/**
 * Suggests a corrected command line, and masks the secrets in it and in usage errors, because errors
 * get logged. This file must run on a Node.js that is too old for the rest.
 */
import { escapeControlCharacters } from "@raftarium/bytes";

/** A part of an argument, and the text that replaces it. */
type Mask = readonly [secret: string, placeholder: string];

/** Each pattern is matched against `--option=value`, and captures a secret after its delimiter. */
const SECRET_PATTERNS: readonly (readonly [pattern: RegExp, placeholder: string])[] = [
  [/^--[\w-]*pass(?:word|wd)?(=.+)/s, "=PASSWORD"],
  [/^--[\w-]*token(=.+)/s, "=TOKEN"],
  [/^--[\w-]*user=[^:]*(:.+)/s, ":PASSWORD"],
  // The user information of a URL or an endpoint.
  [/(?:^|[=,/])[\w.%-]*(:(?!\/\/)\S.*@)/s, ":PASSWORD@"],
  [/[?&#](token=[^&]+)/, "token=TOKEN"],
];

function findMasks(args: readonly string[], at: number): Mask[] {
  const [arg = "", before = ""] = [args[at], args[at - 1]];
  const isValue = /^--[\w-]+$/.test(before) && !arg.startsWith("--");
  return SECRET_PATTERNS.flatMap(([pattern, placeholder]): Mask[] => {
    const secret = pattern.exec(isValue ? `${before}=${arg}` : arg)?.[1];
    if (secret === undefined) return [];
    return [isValue && secret === `=${arg}` ? [arg, placeholder.slice(1)] : [secret, placeholder]];
  });
}

export function maskArguments(args: readonly string[]): string[] {
  return args.map((arg, at) =>
    findMasks(args, at).reduce((text, mask) => text.replace(...mask), arg),
  );
}

/** Returns a line with the command, quoted for a POSIX shell. */
export function suggestCommand(name: string, args: readonly string[]): string {
  const words = maskArguments(args).map((word) =>
    /^[\w./:,=@-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`,
  );
  return `Run: ${escapeControlCharacters([name, ...words].join(" "))}`;
}

/** Returns an error's text without the passwords and tokens that the arguments have. */
export function maskSecrets(text: string, args: readonly string[]): string {
  const masks = args.flatMap((_, at) => findMasks(args, at));
  // Any unknown option may be a misspelled one for a secret.
  for (const arg of args.filter((each) => each.includes("=")))
    masks.unshift([`unknown option '${arg}'`, `unknown option '${arg.split("=")[0]}'`]);
  // Other tools take a password or a user directly after the letter.
  for (const arg of args.filter((each) => /^-[pu][^=]/.test(each)))
    masks.unshift([`unknown option '${arg}'`, `unknown option '${arg.slice(0, 2)}…'`]);
  const result = masks.reduce((masked, [secret, placeholder]) => {
    // A short secret must not match within a word, or as another argument of a suggested command.
    const literal = secret.replace(/[^\w\s]/g, (character) => `\\${character}`);
    const start = /^\w/.test(secret) ? "(?<![\\w-])" : "";
    const pattern = new RegExp(`(^Run: .*)|${start}${literal}(?!(?<=\\w)\\w)`, "gm");
    return masked.replace(pattern, (_, suggestion?: string) => suggestion ?? placeholder);
  }, text);
  // After commander has quoted an invalid argument, its parser may quote any part of it.
  return result.replace(/((?:PASSWORD|TOKEN).*' is invalid.*?), got .*/, "$1");
}
