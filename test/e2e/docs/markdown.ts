/**
 * Extracts the code blocks of the Markdown documents. Annotations after a block's language tell the
 * test how to run it, and are not rendered:
 *
 *     ```sh terminals starts=nodes  start each command in its own terminal and leave it running
 *     ```sh before=nodes            run before the setup "nodes" starts
 *     ```sh with=nodes              run while the setup "nodes" is running
 *     ```sh with=nodes again        may fail at first; retry until it succeeds
 *     ```sh after=nodes             run after the setup "nodes" has exited
 *     ```sh serves                  the last command prints its address, and is then interrupted
 *     ```sh watches                 the last command prints something, and exits with 0 on Ctrl-C
 *     ```sh skip="ten minutes"      do not run, for this reason; options are checked against --help
 *     ```js example=feed            examples.ts runs the block by this name
 *     ```yaml file=node4.yaml       save the block under this file name
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { filesMatching } from "../../support/files.ts";

export const root = join(import.meta.dirname, "../../..");

export interface CodeBlock {
  /** The file and line of the block, such as `docs/guides/membership.md:47`. */
  readonly location: string;
  readonly language: string;
  readonly annotations: ReadonlyMap<string, string>;
  readonly text: string;
}

const FENCED = /^```(\w+)(.*)\n([\s\S]*?)^```$/gm;
const ANNOTATION = /([a-z]+)(?:=("[^"]*"|\S+))?/g;

export function blocksOf(file: string, markdown: string): CodeBlock[] {
  return [...markdown.matchAll(FENCED)].map(
    ({ index, 1: language = "", 2: infoString = "", 3: text = "" }) => ({
      location: `${file}:${markdown.slice(0, index).split("\n").length}`,
      language,
      annotations: new Map(
        [...infoString.matchAll(ANNOTATION)].map(([, name = "", value = ""]) => [
          name,
          value.replaceAll('"', ""),
        ]),
      ),
      text,
    }),
  );
}

/** Returns the commands of a block, one per line. A trailing backslash continues a line. */
export function commandsOf(block: CodeBlock): string[] {
  return block.text
    .replaceAll(/\\\n\s*/g, "")
    .split("\n")
    .filter((line) => line.trim() !== "");
}

const files = filesMatching("ARCHITECTURE.md", "CONTRIBUTING.md", "{docs,examples}/**/*.md");

/** The tested documents in reading order, beginning with the README. */
export const documents = ["README.md", ...files].map((file) => ({
  file,
  text: readFileSync(join(root, file), "utf8"),
}));
export const codeBlocks = documents.flatMap(({ file, text }) => blocksOf(file, text));
export const shellBlocks = codeBlocks.filter(({ language }) => language === "sh");
