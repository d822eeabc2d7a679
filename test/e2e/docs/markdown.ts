/**
 * The blocks of our Markdown. Words behind a block's language are for the test; no page shows them:
 *
 *     ```sh terminals starts=nodes  each command in a terminal of its own, where it goes on
 *     ```sh before=nodes            to be typed before those are started
 *     ```sh with=nodes              to be typed while those run
 *     ```sh with=nodes again        refused at first, and to be typed again until it is done
 *     ```sh after=nodes             to be typed when those have ended
 *     ```sh skip="ten minutes"      not run, and why; that the program knows the options is tested
 *     ```yaml file=node4.yaml       to be saved under this name
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

export const root = join(import.meta.dirname, "../../..");

export interface Block {
  /** `docs/membership.md:47` */
  readonly place: string;
  readonly language: string;
  readonly marks: ReadonlyMap<string, string>;
  readonly text: string;
}

const FENCED = /^```(\w+)(.*)\n([\s\S]*?)^```$/gm;
const MARK = /([a-z]+)(?:=("[^"]*"|\S+))?/g;

function blocksOf(file: string, markdown: string): Block[] {
  return [...markdown.matchAll(FENCED)].map(
    ({ index, 1: language = "", 2: words = "", 3: text = "" }) => ({
      place: `${file}:${markdown.slice(0, index).split("\n").length}`,
      language,
      marks: new Map(
        [...words.matchAll(MARK)].map(([, name = "", value = ""]) => [
          name,
          value.replaceAll('"', ""),
        ]),
      ),
      text,
    }),
  );
}

/** One command a line; a line that ends in a backslash goes on. */
export function commandsOf(block: Block): string[] {
  return block.text
    .replaceAll(/\\\n\s*/g, "")
    .split("\n")
    .filter((line) => line.trim() !== "");
}

const WHERE = ["ARCHITECTURE.md", "CONTRIBUTING.md", "docs/*.md", "examples/*.md"];
const files = execFileSync("git", ["ls-files", ...WHERE], { cwd: root, encoding: "utf8" });

/** README first, as a reader would. */
export const pages = ["README.md", ...files.trim().split("\n")].map((file) => ({
  file,
  text: readFileSync(join(root, file), "utf8"),
}));
export const blocks = pages.flatMap(({ file, text }) => blocksOf(file, text));
export const shellBlocks = blocks.filter(({ language }) => language === "sh");
