/** The command line of `raftarium see`. */
import { Command } from "commander";
import { saidErrors } from "@raftarium/system";
import { PORT_MAX, whole } from "../base/options.ts";

export interface SeeOptions {
  /** "-": standard input. */
  readonly files: readonly string[];
  readonly check: boolean;
  /** null: any that is free. */
  readonly port: number | null;
  readonly helper: string | null;
}

const EXAMPLES = `
Examples:
  go test -v ./... | raftarium see
  raftarium see run.log
  raftarium see node1.log node2.log node3.log
  raftarium see --check run.log
  raftarium see --helper go > see.go

Exit codes with --check:
  0   no promise of Raft broke
  1   one did
  64  nothing could be read`;

/** All that can be typed. */
export function createCommand(): Command {
  return new Command()
    .configureOutput(saidErrors)
    .name("raftarium see")
    .description(
      "Reads what any implementation of Raft printed, says which promise of Raft broke in which run,\n" +
        "and shows it on a page. Without a file it reads what a program prints, and passes that on.",
    )
    .argument("[files...]", "what was printed; of several files, each is one node's")
    .option("--check", "no page: only say what broke, for CI")
    .option("--port <port>", "the page's port (default: any that is free)", whole(0, PORT_MAX))
    .option(
      "--helper <language>",
      "print the few lines that a program needs to be read: in go, python, rust, java, c++ or typescript",
    )
    .addHelpText("after", EXAMPLES)
    .exitOverride();
}

/** @throws CommanderError: what there is to say has been written. */
export function parseOptions(args: readonly string[]): SeeOptions {
  const command = createCommand();
  command.parse([...args], { from: "user" });
  if (command.args.length > 1 && command.args.includes("-")) {
    command.error("error: expected files or standard input, got both");
  }
  const typed = command.opts<Partial<Pick<SeeOptions, "check" | "port" | "helper">>>();
  return {
    files: command.args.length === 0 ? ["-"] : command.args,
    check: typed.check ?? false,
    port: typed.port ?? null,
    helper: typed.helper ?? null,
  };
}
