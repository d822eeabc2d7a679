/** `raftarium see`: from what programs print to a table, and to the page. */
import { once } from "node:events";
import { readFile, readdir } from "node:fs/promises";
import { join, parse } from "node:path";
import { setTimeout } from "node:timers/promises";
import {
  Lines,
  createReader,
  mainFinding,
  withoutEvents,
  type Reader,
  type Run,
} from "@raftarium/any-raft";
import { onLaunchersEnd, outliveOutput, say } from "@raftarium/system";
import { CommanderError } from "commander";
import type { Page } from "../gateway.ts";
import { keepOutput } from "./kept-output.ts";
import { parseOptions, type SeeOptions } from "./options.ts";
import { UnreadableError, createDecoder, readFilesInto, readInput } from "./reading.ts";
import { serve, type Output, type Served } from "./server.ts";
import { tableOf } from "./table.ts";

export interface SeeParts {
  /** The built page. */
  readonly page: () => Promise<Page>;
  /** The directory of the helpers, a file for each language. */
  readonly helpers: string;
}

const EXIT_BROKEN = 1;
const EXIT_USAGE = 64;
/** As shells say it of SIGINT. */
const EXIT_INTERRUPTED = 130;

/** Where nobody types Ctrl-C, the page waits so long for somebody to look. */
const LOOK_MS = 15_000;

const STDIN = "-";

/** @returns the exit code. */
export async function see(args: readonly string[], parts: SeeParts): Promise<number> {
  outliveOutput();
  try {
    const options = parseOptions(args);
    if (options.helper !== null) return await printHelper(parts.helpers, options.helper);
    if (options.files.includes(STDIN) && process.stdin.isTTY) {
      say(process.stderr, NOTHING_COMES);
      return EXIT_USAGE;
    }
    return await new Seeing(options, parts).run();
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT_USAGE;
    if (!(error instanceof UnreadableError)) throw error;
    say(process.stderr, error.message);
    return EXIT_USAGE;
  }
}

const NOTHING_COMES =
  "expected a file, or what a program prints, got nothing:\n\n" +
  "  go test -v ./... | raftarium see\n  raftarium see run.log\n";

async function printHelper(directory: string, language: string): Promise<number> {
  const extension = EXTENSIONS[language.toLowerCase()] ?? language.toLowerCase();
  const files = await readdir(directory);
  const file = files.find((name) => parse(name).ext === `.${extension}`);
  if (file === undefined) {
    say(process.stderr, `expected one of ${Object.keys(EXTENSIONS).join(", ")}, got '${language}'`);
    return EXIT_USAGE;
  }
  process.stdout.write(await readFile(join(directory, file)));
  return 0;
}

const EXTENSIONS: Readonly<Record<string, string>> = {
  go: "go",
  python: "py",
  rust: "rs",
  java: "java",
  "c++": "hpp",
  cpp: "hpp",
  typescript: "ts",
  javascript: "ts",
};

class Seeing {
  readonly #options: SeeOptions;
  readonly #parts: SeeParts;
  readonly #reader: Reader;
  readonly #isPiped: boolean;
  readonly #ending = new AbortController();
  readonly #outputs: Output[];
  readonly #kept = keepOutput(() => {
    say(process.stderr, "The page has no room for more of this output; the table has all of it.");
  });

  constructor(options: SeeOptions, parts: SeeParts) {
    this.#options = options;
    this.#parts = parts;
    this.#isPiped = options.files.includes(STDIN);
    this.#reader = createReader({ sources: options.files.length });
    this.#outputs = options.files.map((file) => (file === STDIN ? this.#kept : file));
  }

  async run(): Promise<number> {
    const end = () => this.#ending.abort();
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, end);
    onLaunchersEnd(end);
    const serving = this.#options.check ? null : this.#serve();
    if (this.#isPiped) await this.#readStandardInput();
    else await readFilesInto(this.#reader, this.#options.files);
    this.#reader.end();
    this.#kept.end();
    const runs = this.#reader.runs();
    if (runs.length === 0) {
      say(process.stderr, NOTHING_FOUND);
      await (await serving)?.close();
      return EXIT_USAGE;
    }
    const served = await serving;
    this.#print(runs, served);
    if (served === null) return this.#verdict(runs);
    await this.#stay(served);
    await served.close();
    return 0;
  }

  #verdict(runs: readonly Run[]): number {
    const isBroken = runs.some((run) => mainFinding(run)?.kind === "promise");
    if (isBroken) return EXIT_BROKEN;
    return this.#ending.signal.aborted ? EXIT_INTERRUPTED : 0;
  }

  /** null: there is no page, and it has been said why. */
  async #serve(): Promise<Served | null> {
    try {
      const page = await this.#parts.page();
      const served = await serve(this.#options.port ?? 0, this.#outputs, page);
      if (this.#isPiped) {
        say(process.stderr, `Raftarium shows this at ${served.address}`);
      }
      return served;
    } catch (error) {
      say(process.stderr, `There is no page: ${(error as Error).message}`);
      return null;
    }
  }

  async #readStandardInput(): Promise<void> {
    const { stdout, stdin } = process;
    const decode = createDecoder();
    const words = stdout.isTTY ? new Lines(showWords) : null;
    await readInput(stdin, this.#ending.signal, async (chunk) => {
      const text = decode(chunk);
      words?.read(text);
      const hasRoom = words !== null || stdout.write(chunk);
      this.#reader.read(text);
      if (!this.#options.check) await this.#kept.write(chunk);
      // Whoever reads it may stop before the end (`| head`).
      if (!hasRoom && stdout.writable) await once(stdout, "drain").catch(() => {});
    });
    this.#reader.read(decode(new Uint8Array(), true));
    words?.end();
  }

  #print(runs: readonly Run[], served: Served | null): void {
    const isColoured = process.stdout.isTTY && process.stdout.hasColors();
    const addressOf = served === null ? null : served.addressOf;
    process.stdout.write(`\n${tableOf(runs, { isColoured, addressOf })}\n`);
  }

  /** Until Ctrl-C; where nobody can type it, only if somebody looks. */
  async #stay(served: Served): Promise<void> {
    const { signal } = this.#ending;
    if (signal.aborted) return;
    say(process.stdout, `\nThe page is at ${served.address} until Ctrl-C`);
    const ended = once(signal, "abort");
    if (!process.stdout.isTTY) {
      await Promise.race([ended, setTimeout(LOOK_MS)]);
      if (!served.isLookedAt()) return;
    }
    if (!signal.aborted) await ended;
  }
}

/** People need not see the lines that are meant for the reader; files and other programs get them, too. */
function showWords(line: string): void {
  const words = withoutEvents(line);
  if (words !== null) process.stdout.write(`${words}\n`);
}

const NOTHING_FOUND =
  "expected lines of a Raft, found none. 'raftarium see --helper go' prints what a program needs to be\n" +
  "read. (go test keeps what passing tests print to itself: go test -v prints it.)";
