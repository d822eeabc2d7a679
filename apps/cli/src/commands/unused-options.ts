/** Warns about the global options that the chosen command does not use. */
import { readEnvironmentVariable } from "@raftarium/client/credentials";
import { isGiven, warnIgnored } from "@raftarium/system/command-line";
import type { Command } from "commander";
import type { CliIo } from "../io.ts";

const OFFLINE_COMMANDS: readonly string[] = ["check-history", "recording", "completion"];
const CREDENTIAL_OPTIONS: readonly string[] = [
  "user",
  "password",
  "authJwtToken",
  "cacert",
  "cert",
  "key",
];

/** @param command the chosen command, or `program` itself for `--action` and `--recording`. */
export function warnAboutUnusedOptions(program: Command, command: Command, { env }: CliIo): void {
  const name = command.name();
  const hasCommand = program.args.length > 0;
  const savesRecording = !hasCommand && isGiven(program, "recording");
  // `--action` runs a command, which is then checked.
  if (command === program && !savesRecording) return;
  if (hasCommand) warnIgnored(program, ["action", "recording"], "beside a command");
  if (hasCommand && isGiven(program, "action")) warnIgnored(program, ["key"], "with that --action");
  if (savesRecording) warnIgnored(program, ["action", ...CREDENTIAL_OPTIONS], "with --recording");
  if (name !== "put") warnIgnored(program, ["value"], "except by put and --action add");
  if (isGiven(program, "authJwtToken"))
    warnIgnored(program, ["user", "password"], "with --auth-jwt-token");

  // A script may pass both addresses to every command, so only the wrong one alone is reported.
  if (OFFLINE_COMMANDS.includes(name)) {
    const unused = ["endpoints", "playground", ...CREDENTIAL_OPTIONS];
    if (name !== "check-history") unused.push("timeout");
    if (name === "completion") unused.push("output");
    warnIgnored(program, unused, `by ${name}`);
  } else if (savesRecording || command.helpGroup().startsWith("Playground")) {
    if (!isGiven(program, "playground"))
      warnIgnored(program, ["endpoints"], "by this command, which uses the default --playground");
  } else if (
    !isGiven(program, "endpoints") &&
    readEnvironmentVariable(env, "ENDPOINTS") === undefined
  ) {
    warnIgnored(program, ["playground"], "by this command, which uses the default --endpoints");
  }
}
