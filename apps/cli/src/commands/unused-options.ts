/** Refuses the global options that the chosen command does not use. */
import { isGiven, refuseUnused } from "@raftarium/system/command-line";
import type { Command } from "commander";

const CREDENTIAL_OPTIONS: readonly string[] = [
  "user",
  "password",
  "authJwtToken",
  "cacert",
  "cert",
  "key",
];
const CONNECTION_OPTIONS: readonly string[] = ["endpoints", "playground", ...CREDENTIAL_OPTIONS];

/** The commands that contact no server, with the global options that each of them refuses. */
export const REFUSED_OFFLINE: ReadonlyMap<string, readonly string[]> = new Map([
  ["check-history", CONNECTION_OPTIONS],
  ["recording", [...CONNECTION_OPTIONS, "timeout"]],
  ["completion", [...CONNECTION_OPTIONS, "timeout", "output"]],
]);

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

  const refused = REFUSED_OFFLINE.get(name);
  if (refused !== undefined) return refuseUnused(program, refused, `with ${name}`);

  // A script may pass both addresses to every command, so only the wrong one alone is refused.
  if (savesRecording || command.helpGroup().startsWith("Playground")) {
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
