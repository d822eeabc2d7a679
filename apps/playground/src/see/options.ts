/** Parses the command line of `raftarium see`. */
import { parseMappings, type NameMappings } from "@raftarium/any-raft";
import { InvalidArgumentError, type Command } from "commander";
import {
  PORT_MAX,
  defineCommand,
  integerParser,
  parseArguments,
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
}

const EXAMPLES = `
Examples:
  go test -v ./... | raftarium see
  raftarium see run.log
  raftarium see node1.log node2.log node3.log
  raftarium see --check run.log
  raftarium see --map yes=success,0=follower,1=candidate,2=leader run.log
  raftarium see --helper go > see.go

Exit codes with --check:
  0   no invariant or rule of Raft was violated
  1   an invariant or rule was violated
  2   inconclusive: events were skipped, or runs could not be told apart
  64  the input could not be read`;

function addMappings(text: string, earlier: NameMappings = {}): NameMappings {
  try {
    return { ...earlier, ...parseMappings(text) };
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

/** Defines the arguments and options of `raftarium see`. */
export function createCommand(): Command {
  return defineCommand("raftarium see")
    .description(
      "Check the logs of any Raft implementation for invariant violations, and show each run in the " +
        "web UI. Without a file, read standard input and copy it to standard output.",
    )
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
      "--helper <language>",
      "print the logging helper to add to your program: go, python, rust, java, c++ or typescript",
    )
    .addHelpText("after", EXAMPLES);
}

/** @throws CommanderError after printing the help text or a usage error. */
export function parseOptions(args: readonly string[]): SeeOptions {
  const command = createCommand();
  const flags = parseArguments<Partial<Pick<SeeOptions, "check" | "port" | "helper" | "map">>>(
    command,
    args,
  );
  if (command.args.length > 1 && command.args.includes("-")) {
    command.error("error: expected files or standard input, got both");
  }
  return {
    files: command.args.length === 0 ? ["-"] : command.args,
    check: flags.check ?? false,
    port: flags.port ?? null,
    helper: flags.helper ?? null,
    map: flags.map ?? {},
  };
}
