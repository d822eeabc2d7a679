/** Tests for the client addresses shown in code snippets. */
import { expect, test } from "vitest";
import { clientAddresses } from "./client-addresses.ts";

test("a node's advertised client URL is preferred over the address that the playground uses", () => {
  const nodes = [
    { nodeId: 1, address: "10.0.0.1:7101" },
    { nodeId: 2, address: "10.0.0.2:7101" },
    { nodeId: 3, address: "" },
  ];
  const members = [
    { ID: "1", clientURLs: ["http://node-1.example:2379/", "http://10.9.9.9:2379"] },
    { ID: "2", clientURLs: [] },
    { ID: "4", clientURLs: ["http://gone.example:2379"] },
  ];
  expect(clientAddresses(nodes, members)).toEqual(["node-1.example:2379", "10.0.0.2:7101"]);
  expect(clientAddresses(nodes, [])).toEqual(["10.0.0.1:7101", "10.0.0.2:7101"]);
});
