/** Tests the playground commands of `raft-client` against a fake playground. */
import { createServer } from "node:http";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { Code, ConnectError } from "@connectrpc/connect";
import { ClientFault } from "@raftarium/protocol/observer";
import { ClientFaultAction, PlaygroundService } from "@raftarium/protocol/playground";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { describe, expect, onTestFinished, test } from "vitest";
import { EXIT_CODE } from "../exit-code.ts";
import { runCli } from "../testing/run.ts";

describe("playground commands", () => {
  /** Starts a fake playground that records its requests in `calls`. */
  async function playground() {
    const calls: unknown[] = [];
    const handler = connectNodeAdapter({
      routes: ({ service }) => {
        service(PlaygroundService, {
          getCluster: () => ({
            speed: 0.05,
            nodes: [
              { id: 1n, address: "h:1", pid: 42, health: 2, role: 4, term: 3n, leaderId: 1n },
            ],
            links: [
              { source: 1n, target: 2n, cut: true },
              { source: 1n, target: 3n, cut: true, messageKinds: [1] },
              { source: 2n, target: 3n, delayMs: 80, dropRate: 0.1 },
            ],
          }),
          crashNode: ({ nodeId }) => {
            if (nodeId === 9n) {
              throw new ConnectError("cannot crash node 9: no such node", Code.NotFound);
            }
            calls.push(["crash", nodeId]);
            return {};
          },
          setLink: ({ source, target, cut, delayMs, messageKinds }) => {
            calls.push(["link", source, target, cut, delayMs, messageKinds]);
            return {};
          },
          setClientFault: ({ clientId, fault }) => {
            calls.push(["client-fault", clientId, fault]);
            return {};
          },
          nameClient: ({ clientId, name }) => {
            calls.push(["name-client", clientId, name]);
            return {};
          },
          listClients: () => ({
            clients: [
              {
                id: "pid-812",
                agent: "orders\u001B[2J",
                fault: ClientFault.CUT,
                connections: [{ nodeId: 3n }, { nodeId: 1n }],
                okCount: 5n,
                rejected: [{ method: "Put", code: "UNAVAILABLE", count: 2n }],
              },
            ],
          }),
          addNode: () => ({ nodeId: 6n }),
          wipeNode: ({ nodeId }) => ({ nodeId: nodeId + 4n }),
          removeNode: ({ nodeId }) => {
            calls.push(["remove", nodeId]);
            return {};
          },
          setDisk: ({ nodeId, delayMs, fail, full }) => {
            calls.push(["disk", nodeId, delayMs, fail, full]);
            return {};
          },
          setClock: ({ nodeId, rate }) => {
            calls.push(["clock", nodeId, rate]);
            return {};
          },
          partition: ({ groups }) => {
            calls.push(["partition", groups.map(({ nodeIds }) => nodeIds)]);
            return {};
          },
        });
      },
    });
    const server = createServer(handler);
    const url = `http://127.0.0.1:${await listenOnLoopback(server)}`;
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    const client = (...argv: string[]) => runCli(["--playground", url, ...argv]);
    return { client, calls };
  }

  test("crash, link and partition send the corresponding playground requests", async () => {
    const { client, calls } = await playground();
    expect((await client("crash", "2")).output).toBe("node 2 crashed\n");
    await client("link", "1", "2", "--cut", "--both", "--kinds", "vote,append");
    await client("link", "1", "2", "--delay", "1s");
    await client("partition", "1,2", "3");
    expect(calls).toEqual([
      ["crash", 2n],
      ["link", 1n, 2n, true, 0, [3, 1]],
      ["link", 2n, 1n, true, 0, [3, 1]],
      ["link", 1n, 2n, false, 1000, []],
      ["partition", [[1n, 2n], [3n]]],
    ]);
  });

  test("add, remove, wipe, disk and clock send the corresponding playground requests", async () => {
    const { client, calls } = await playground();
    expect((await client("add")).output).toBe("node 6 added\n");
    expect((await client("wipe", "2")).output).toBe("node 2 wiped: it is node 6 now\n");
    expect((await client("remove", "3")).output).toBe("node 3 removed\n");
    expect((await client("disk", "1")).output).toBe("disk of node 1 sound\n");
    await client("disk", "1", "--delay", "200ms", "--full");
    await client("disk", "1", "--fail");
    await client("clock", "1", "1.5");
    expect((await client("clock", "1", "0")).exitCode).toBe(EXIT_CODE.usage);
    expect(calls).toEqual([
      ["remove", 3n],
      ["disk", 1n, 0, false, false],
      ["disk", 1n, 200, false, true],
      ["disk", 1n, 0, true, false],
      ["clock", 1n, 1.5],
    ]);
  });

  test("client-fault and name-client send the corresponding playground requests", async () => {
    const { client, calls } = await playground();
    await client("name-client", "pid-812", "orders");
    await client("client-fault", "orders", "hold-watches");
    await client("name-client", "orders");
    expect((await client("client-fault", "orders", "melt")).exitCode).toBe(EXIT_CODE.usage);
    expect(calls).toEqual([
      ["name-client", "pid-812", "orders"],
      ["client-fault", "orders", ClientFaultAction.HOLD_WATCHES],
      ["name-client", "orders", ""],
    ]);
  });

  test("the clients command prints each client without control characters", async () => {
    const { output } = await (await playground()).client("clients");
    expect(output).toMatch(/^pid-812 +- +orders\S+ +1,3 +0 +- +7 +2 +cut$/m);
    expect(output).not.toContain("\u001B");
  });

  test("the cluster command prints the nodes, the speed and the link faults", async () => {
    const { client } = await playground();
    const { output } = await client("cluster");
    expect(output).toMatch(/^1 +h:1 +42 +running +leader +3 +1 +0 +0$/m);
    expect(output).toContain("speed 0.05\ncut: 1 to 2\n");
    expect(output).toContain("cut (only append): 1 to 3\ndelay 80 ms, drop 0.1: 2 to 3\n");
  });

  test("a request that the playground rejects prints the reason and exits with 1", async () => {
    const { client } = await playground();
    const result = await client("crash", "9");
    expect(result.exitCode).toBe(EXIT_CODE.failed);
    expect(result.stderr).toContain("cannot crash node 9: no such node");
  });
});
