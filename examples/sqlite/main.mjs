/** Stores a document in a cluster of one node, and prints it: `node main.mjs KEY [TEXT]`. */
import { startNode } from "raftarium/server";
import { documents } from "./documents.mjs";

const [key, text] = process.argv.slice(2);
const address = "127.0.0.1:7411";
const node = await startNode({
  id: 1,
  listen: address,
  peers: [{ id: 1, address }],
  dataDir: "sqlite-data",
  stateMachine: documents(),
});
if (text !== undefined) await node.propose(Buffer.from(JSON.stringify({ key, text })));
console.log(Buffer.from(await node.query(Buffer.from(JSON.stringify({ key })))).toString());
await node.stop();
