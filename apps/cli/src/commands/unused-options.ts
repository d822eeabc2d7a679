/** Refuses the global options that the chosen command does not use. */
import { isGiven, refuseUnused } from "@raftarium/system/command-line";
import type { Command } from "commander";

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
export function rejectUnusedOptions(program: Command, command: Command): void {
  const name = command.name();
  const hasCommand = program.args.length > 0;
  const savesRecording = !hasCommand && isGiven(program, "recording");
  // `--action` runs a command, which is then checked.
  if (command === program && !savesRecording) return;
  if (hasCommand) refuseUnused(program, ["action", "recording"], "beside a command");
  if (savesRecording) refuseUnused(program, ["action", ...CREDENTIAL_OPTIONS], "with --recording");
  const lacksPayload = ["propose", "query"].includes(name) && command.args.length === 0;
  const payload = lacksPayload ? [program.getOptionValue("value") as string] : [];
  if (name !== "put")
    refuseUnused(program, ["value"], "except with put and --action add", ...payload);
  if (isGiven(program, "authJwtToken"))
    refuseUnused(program, ["user", "password"], "with --auth-jwt-token");

  // A script may pass both addresses to every command, so only the wrong one alone is refused.
  if (OFFLINE_COMMANDS.includes(name)) {
    const unused = ["endpoints", "playground", ...CREDENTIAL_OPTIONS];
    if (name !== "check-history") unused.push("timeout");
    if (name === "completion") unused.push("output");
    refuseUnused(program, unused, `with ${name}`);
  } else if (savesRecording || command.helpGroup().startsWith("Playground")) {
    if (!isGiven(program, "playground"))
      refuseUnused(
        program,
        ["endpoints"],
        "with this command, which calls a playground",
        "--playground",
        "URL",
      );
  } else if (!isGiven(program, "endpoints")) {
    refuseUnused(
      program,
      ["playground"],
      "with this command, which calls nodes",
      "--endpoints",
      "HOST:PORT",
    );
  }
}
