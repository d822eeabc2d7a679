/** The list of `raftarium` commands and the top-level help text. */

export const COMMANDS = [
  {
    name: "start",
    usage: "[options]",
    description: "Start a local cluster and the web UI (default command)",
  },
  {
    name: "drill",
    usage: "-- COMMAND...",
    description: "Find out how your program behaves when etcd fails",
  },
  {
    name: "attach",
    usage: "HOST:PORT",
    description: "Open the web UI for a running cluster, local or remote",
  },
  {
    name: "agent",
    usage: "FILE...",
    description: "Run this host's nodes so that an attached web UI can crash and restart them",
  },
  {
    name: "node",
    usage: "--config FILE",
    description: "Run a single node",
  },
  {
    name: "restore",
    usage: "SNAPSHOT --config FILE",
    description: "Restore a node of a new cluster from a snapshot, before its first start",
  },
  {
    name: "import",
    usage: "FILE --from ENDPOINTS",
    description: "Save the keys and leases of an etcd cluster as a backup, for restore",
  },
  {
    name: "init",
    usage: "[DIR]",
    description: "Generate configuration files for a three-node cluster",
  },
  {
    name: "certificate",
    usage: "KIND [NAME...]",
    description: "Issue or renew the TLS certificate of a node, a client or their CA",
  },
  {
    name: "client",
    usage: "COMMAND",
    description: "Use keys or a state machine, manage members, and inject playground faults",
  },
  {
    name: "check-history",
    usage: "FILE",
    description: "Check whether a client history is linearizable",
  },
  {
    name: "see",
    usage: "[FILE...]",
    description: "Check the output of any Raft implementation for invariant violations",
  },
  {
    name: "simulate",
    usage: "[options]",
    description: "Run deterministic cluster simulations with fault injection",
  },
  {
    name: "completion",
    usage: "SHELL",
    description: "Generate a completion script for bash, zsh or fish",
  },
] as const;

export type CommandName = (typeof COMMANDS)[number]["name"];

export function helpText(): string {
  const rows = COMMANDS.map(
    ({ name, usage, description }) => [`${name} ${usage}`, description] as const,
  );
  const width = Math.max(...rows.map(([left]) => left.length)) + 2;
  return `raftarium: a real Raft cluster that you can see, break and trust

Usage: raftarium [command]

${rows.map(([left, description]) => `  ${left.padEnd(width)}${description}`).join("\n")}

Run 'raftarium COMMAND --help' for the options of a command.
Run 'raftarium --version' to print the version.
`;
}
