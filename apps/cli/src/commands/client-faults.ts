/** Defines the playground commands that list and name clients, and inject faults into their connections. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import type { ClientFaultAction } from "@raftarium/faults";
import type { ClientState } from "@raftarium/observer";
import { clientStateFromWire } from "@raftarium/protocol";
import { rpcCallOfAction } from "@raftarium/protocol/actions";
import { PlaygroundService } from "@raftarium/protocol/playground";
import type { Command } from "commander";
import type { RunCommand } from "../context.ts";
import { parseChoice, formatTableLines } from "../text.ts";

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

export function addClientFaultCommands(program: Command, run: RunCommand): void {
  program
    .command("clients")
    .description("Print the clients that the nodes have seen, with their faults")
    .action(() =>
      run(({ callPlayground }) =>
        callPlayground(
          PlaygroundService.method.listClients,
          {},
          ({ clients }) => clientsText(clients.map(clientStateFromWire)),
          ({ clients }) => ({ clients: clients.map(clientStateFromWire) }),
          "read",
        ),
      ),
    );
  const faultLines = FAULTS.map((fault) => `  ${fault.padEnd(19)}${FAULT_HELP[fault]}`);
  program
    .command("client-fault")
    .description("Inject a fault into one client's connections to all nodes, or restore them")
    .argument("<client>", CLIENT_HELP)
    .argument("<fault>", FAULTS.join(", "), parseChoice(FAULTS))
    .addHelpText("after", `\nFaults:\n${faultLines.join("\n")}`)
    .action((clientId: string, fault: ClientFaultAction) => {
      const { method, request } = rpcCallOfAction({ kind: "client-fault", clientId, fault });
      const done = `client ${clientId}: ${fault === "restore" ? "restored" : fault}`;
      return run(({ callPlayground }) => callPlayground(method, request, () => done));
    });
  program
    .command("name-client")
    .description("Name a client; without a name, remove its name")
    .argument("<client>", CLIENT_HELP)
    .argument("[name]", "new name")
    .action((clientId: string, name: string | undefined = "") => {
      const { method, request } = rpcCallOfAction({ kind: "name-client", clientId, name });
      const done = `client ${clientId} ${name === "" ? "has no name" : `is named ${name}`}`;
      return run(({ callPlayground }) => callPlayground(method, request, () => done));
    });
}

function clientsText(clients: readonly ClientState[]): string {
  if (clients.length === 0) return "no client has connected";
  const header = "ID NAME PROGRAM NODES WATCHES LEASES CALLS REJECTED FAULT".split(" ");
  const rows = clients.map((client) => {
    const nodeIds = [...new Set(client.connections.map(({ nodeId }) => nodeId))];
    const rejectedCount = client.rejected.reduce((sum, { count }) => sum + count, 0);
    return [
      sanitizeForDisplay(client.id),
      client.name || "-",
      sanitizeForDisplay(client.command || client.agent || "-"),
      nodeIds.toSorted((a, b) => a - b).join(",") || "-",
      client.watches.length,
      client.leaseIds.join(",") || "-",
      client.okCount + rejectedCount,
      rejectedCount,
      client.fault ?? "-",
    ];
  });
  return formatTableLines(header, rows).join("\n");
}
