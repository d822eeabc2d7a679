/** The command name to print in instructions. Under npx, `raftarium` is not on the user's PATH. */
export const COMMAND_NAME = process.env["npm_command"] === "exec" ? "npx raftarium" : "raftarium";
