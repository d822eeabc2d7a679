/** Implements `raftarium certificate`, which issues and renews TLS certificates. */
import { randomBytes } from "node:crypto";
import { Argument, type Command } from "commander";
import { readCommonName, readHosts } from "@raftarium/certificates";
import {
  AUTHORITY_DAYS,
  CERTIFICATE_DAYS,
  issueAuthority,
  issueCertificates,
  type CertificateKind,
  type IssuedCertificate,
} from "@raftarium/certificates/directory";
import { bracketHost } from "@raftarium/server/base/address";
import { printLine } from "@raftarium/system";
import {
  EXIT_USAGE,
  defineCommand,
  integerParser,
  parseArguments,
  runCommand,
} from "@raftarium/system/command-line";

interface ParsedFlags {
  readonly dir: string;
  readonly hosts?: string;
  readonly days?: number;
}

const DAYS_MAX = 36_500;

const EXAMPLES = `
Examples:
  raftarium certificate ca
  raftarium certificate node pi1 pi2 pi3
  raftarium certificate node pi4 --hosts pi4.example.com,10.0.0.4
  raftarium certificate client ann`;

const NEXT_STEPS: Readonly<Record<CertificateKind, string>> = {
  ca: "Give ca.crt to every node and client. Keep ca.key secret, and off the nodes' hosts.",
  node: "Copy each node's files and ca.crt to its host. A running node loads them without a restart.",
  client: "Give the client these files and ca.crt.",
};

/** Defines the arguments and options of `raftarium certificate`. */
export function createCertificateCommand(): Command {
  return defineCommand("raftarium certificate")
    .description(
      "Issue NAME.crt and NAME.key with the CA in ca.crt and ca.key, or create that CA. " +
        "An existing certificate is renewed, and keeps its key and its names.",
    )
    .addArgument(
      new Argument("<kind>", "the kind of certificate").choices(["ca", "node", "client"]),
    )
    .argument("[names...]", "the host of each node, or the user name of each client")
    .option("--dir <dir>", "directory of the CA and the certificates", ".")
    .option("--hosts <list>", "further names and IP addresses of the nodes (A,B,C)")
    .option(
      "--days <days>",
      `days until the certificate expires (default: ${CERTIFICATE_DAYS}, or ${AUTHORITY_DAYS} for the CA)`,
      integerParser(1, DAYS_MAX),
    )
    .addHelpText("after", EXAMPLES);
}

export function certificate(args: readonly string[]): Promise<number> {
  return runCommand(async () => {
    const command = createCertificateCommand();
    const { dir, hosts, days } = parseArguments<ParsedFlags>(command, args);
    const [kind, names] = command.processedArgs as [CertificateKind, string[]];
    if (kind === "ca" && names.length > 0)
      command.error(`error: expected no name after 'ca', got '${names[0]}'`);
    if (kind !== "ca" && names.length === 0)
      command.error(`error: expected a name after '${kind}', got none`);
    if (kind !== "node" && hosts !== undefined)
      command.error(`error: expected --hosts only with 'node', got it with '${kind}'`);
    const options = {
      hosts: hosts?.split(",").map((host) => host.trim()) ?? [],
      days,
      warn: (text: string) => printLine(process.stderr, `warning: ${text}`),
    };
    try {
      // Each CA has its own name, so that a file can hold two while a cluster changes its CA.
      const issued =
        kind === "ca"
          ? [issueAuthority(dir, `Raftarium CA ${randomBytes(4).toString("hex")}`, days)]
          : await issueCertificates(
              dir,
              kind,
              kind === "node" ? names.map(bracketHost) : names,
              options,
            );
      for (const each of issued) printLine(process.stdout, describe(kind, each));
      printLine(process.stdout, NEXT_STEPS[kind]);
      return 0;
    } catch (error) {
      printLine(process.stderr, (error as Error).message);
      return EXIT_USAGE;
    }
  });
}

function describe(kind: CertificateKind, issued: IssuedCertificate): string {
  const { path, newKey } = issued;
  const action = newKey === null ? `Renewed ${path}.crt` : `Wrote ${path}.crt and ${path}.key`;
  const subject = {
    ca: "",
    node: ` for ${readHosts(issued.certificate).join(", ") || "no host"}`,
    client: ` for the user ${readCommonName(issued.certificate) ?? "without a name"}`,
  }[kind];
  const lastDay = issued.certificate.validToDate.toISOString().slice(0, 10);
  return `${action}${subject}, valid until ${lastDay}.`;
}
