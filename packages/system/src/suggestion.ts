/** Suggests a corrected command line. This file must run on a Node.js that is too old for the rest. */
import { escapeControlCharacters } from "@raftarium/bytes";

/** Returns a line with the command, quoted for a POSIX shell. Secrets are masked, because errors get logged. */
export function suggestCommand(name: string, args: readonly string[]): string {
  const words = args.map((arg, at) => {
    const option = arg.startsWith("--") ? arg : (args[at - 1] ?? "").replace(/.*=.*/, "");
    let word = arg.replace(/([?&#]token=)[^&]+/, "$1TOKEN");
    if (/^--[\w-]*password(=|$)/.test(option))
      word = word.replace(/^(--[\w-]+=|(?!--)).*/s, "$1PASSWORD");
    if (/^--[\w-]*token(=|$)/.test(option))
      word = word.replace(/^(--[\w-]+=|(?!--)).*/s, "$1TOKEN");
    if (/^--[\w-]*user(=|$)/.test(option)) word = word.replace(/:.*/s, ":PASSWORD");
    return /^[\w./:,=@-]+$/.test(word) ? word : `'${word.replace(/'/g, "'\\''")}'`;
  });
  return `Run: ${escapeControlCharacters([name, ...words].join(" "))}`;
}
