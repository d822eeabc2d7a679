/** Defines the playground commands that list and name clients, and inject faults into their connections. */
import type { ClientFaultAction } from "@raftarium/faults";
import type { Command } from "commander";
import { parseChoice } from "../text.ts";
import type { PlaygroundRunner } from "./playground-loader.ts";

const FAULT_HELP: Readonly<Record<ClientFaultAction, string>> = {
  cut: "let no bytes pass on old or new connections, as in a network partition",
  refuse: "reset the open connections and every new one",
  reset: "reset the open connections once, and keep the current fault",
  "hold-responses": "serve the requests, but hold all responses",
  "hold-watches": "hold the requests that create a watch",
  "lose-response": "commit the next write, and reset the connection instead of responding",
  "lose-txn-response": "the same for the next transaction that writes",
  restore: "end the fault, and deliver what was held",
};
const FAULTS = Object.keys(FAULT_HELP) as ClientFaultAction[];
const CLIENT_HELP = "ID or name of the client, as printed by `clients`";

export function addClientFaultCommands(program: Command, { run, send }: PlaygroundRunner): void {
  program
    .command("clients")
    .description("Print the clients that the nodes have seen, with their faults")
    .action(() => run(({ printClients }, context) => printClients(context)));
  const faultLines = FAULTS.map((fault) => `  ${fault.padEnd(19)}${FAULT_HELP[fault]}`);
  program
    .command("client-fault")
    .description("Inject a fault into one client's connections to all nodes, or restore them")
    .argument("<client>", CLIENT_HELP)
    .argument("<fault>", FAULTS.join(", "), parseChoice(FAULTS))
    .addHelpText("after", `\nFaults:\n${faultLines.join("\n")}`)
    .action((clientId: string, fault: ClientFaultAction) => {
      const done = `client ${clientId}: ${fault === "restore" ? "restored" : fault}`;
      return send({ kind: "client-fault", clientId, fault }, done);
    });
  program
    .command("name-client")
    .description("Name a client; without a name, remove its name")
    .argument("<client>", CLIENT_HELP)
    .argument("[name]", "new name")
    .action((clientId: string, name: string | undefined = "") => {
      const done = `client ${clientId} ${name === "" ? "has no name" : `is named ${name}`}`;
      return send({ kind: "name-client", clientId, name }, done);
    });
}
