/** Parses the command line of `raftarium see`. */
import { existsSync } from "node:fs";
import { basename } from "node:path";
import { parseMappings, type NameMappings } from "@raftarium/see";
import { InvalidArgumentError, type Command } from "commander";
import {
  PORT_MAX,
  defineCommand,
  integerParser,
  parseArguments,
  refuseUnused,
  refuseUnusedExcept,
} from "@raftarium/system/command-line";

export interface SeeOptions {
  /** The input files, where "-" means standard input. */
  readonly files: readonly string[];
  readonly check: boolean;
  /** The web UI's port, or null for any free port. */
  readonly port: number | null;
  readonly helper: string | null;
  /** The program's own names for fields and roles. */
  readonly map: NameMappings;
  /** The command that runs the tests of an MIT lab, or null if the input is a log. */
  readonly command: readonly string[] | null;
  /** Corrections of what was inferred from the lab's code, each as NAME=EXPRESSION. */
  readonly bindings: readonly string[];
}

const EXAMPLES = `
Examples:
  raftarium see -- go test -run 3C
  raftarium see --bind commit=rf.committed -- go test
  go test -v ./... | raftarium see
  raftarium see run.log
  raftarium see node1.log node2.log node3.log
  raftarium see --check run.log
  raftarium see --map yes=success,0=follower,1=candidate,2=leader run.log
  raftarium see --helper go > see.go

Exit codes with --check:
  0   no invariant or rule of Raft was violated
  1   an invariant or rule was violated
  2   inconclusive: a test failed, the output lacks a leader, logs, messages or a node's state,
      events were skipped, runs could not be told apart, or the mapping is in doubt
  64  the input could not be read, or the lab could not be built
  130 interrupted without a violation`;

function addMappings(text: string, earlier: NameMappings = {}): NameMappings {
  try {
    return { ...earlier, ...parseMappings(text) };
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

function addBinding(text: string, earlier: readonly string[] = []): readonly string[] {
  if (/^[\w.]+=(?!=)/.test(text)) return [...earlier, text];
  throw new InvalidArgumentError("expected NAME=EXPRESSION, such as term=rf.currentTerm");
}

/** Defines the arguments and options of `raftarium see`. */
export function createCommand(): Command {
  return defineCommand("raftarium see")
    .description(
      "Check the logs of any Raft implementation for invariant violations, and show each run in the " +
        "web UI. Without a file, read standard input and copy it to standard output. With " +
        "'-- go test' or '-- make' in the folder of an MIT 6.5840 lab, instrument and run its tests " +
        "without changing a file.",
    )
    .usage("[options] [files... | -- command...]")
    .argument("[files...]", "log files; if there are several, each must come from one node")
    .option("--check", "only report violations, without the web UI (for CI)")
    .option(
      "--port <port>",
      "port of the web UI (default: any free port)",
      integerParser(0, PORT_MAX),
    )
    .option(
      "--map <name=meaning,...>",
      "read your own name for a field or role as one of Figure 2, such as ack=success or 2=leader",
      addMappings,
    )
    .option(
      "--bind <name=expression>",
      "correct one line of the mapping that was inferred from a lab's code, such as term=rf.epoch",
      addBinding,
    )
    .option(
      "--helper <language>",
      "print the logging helper to add to your program: go, python, rust, java, c++ or typescript",
    )
    .addHelpText("after", EXAMPLES);
}

interface Flags extends Partial<Pick<SeeOptions, "check" | "port" | "helper" | "map">> {
  readonly bind?: readonly string[];
}

/** Returns false if the arguments after `--` are log files, whose names may begin with a dash. */
function isTestCommand([program = ""]: readonly string[]): boolean {
  return /^(?:go|g?make)(?:\.exe)?$/.test(basename(program));
}

/** Restores the `--` before a test command, which PowerShell removes when it runs an npm command. */
function restoreSeparator(args: readonly string[]): readonly string[] {
  const start = args.findIndex(
    (arg, at) => arg === "make" || (arg === "go" && args[at + 1] === "test"),
  );
  if (start === -1 || args.includes("--") || existsSync(args[start]!)) return args;
  return args.toSpliced(start, 0, "--");
}

/** @throws CommanderError after printing the help text or a usage error. */
export function parseSeeOptions(given: readonly string[]): SeeOptions {
  const args = restoreSeparator(given);
  const command = createCommand();
  const flags = parseArguments<Flags>(command, args);
  const rest = args.includes("--") ? args.slice(args.indexOf("--") + 1) : [];
  const isCommand = isTestCommand(rest);
  if (!isCommand && rest.some((file) => file !== "-" && !existsSync(file))) {
    command.error(
      `error: expected 'go test', 'make' or existing log files after '--', got '${rest.join(" ")}'; ` +
        "pipe the output of any other command into 'raftarium see'",
    );
  }
  const files = command.args.slice(0, command.args.length - (isCommand ? rest.length : 0));
  if (files.length > 1 && files.includes("-")) {
    command.error("error: expected files or standard input, got both");
  }
  if (isCommand && files.length > 0) command.error("error: expected files or a command, got both");
  if (!isCommand && flags.bind !== undefined) {
    command.error("error: expected '-- go test' or '-- make' with --bind, got no such command");
  }
  if (flags.helper !== undefined) refuseUnusedExcept(command, ["helper"], "with --helper");
  else if (flags.check) refuseUnused(command, ["port"], "with --check, which serves no web UI");
  return {
    files: files.length === 0 ? ["-"] : files,
    command: isCommand ? rest : null,
    bindings: flags.bind ?? [],
    check: flags.check ?? false,
    port: flags.port ?? null,
    helper: flags.helper ?? null,
    map: flags.map ?? {},
  };
}
