/** Proposes a command to the node that counter.yaml configures, and then queries the counter. */
import { connectNodes } from "raftarium/client";

const { client, close } = connectNodes([process.argv[2] ?? "127.0.0.1:7201"]);
const utf8 = new TextDecoder();

const added = await client.propose({ command: "add apples 3" });
console.log(added.outcome === "ok" ? utf8.decode(added.value.result) : added.message);

const queried = await client.query({ question: "apples" });
console.log(
  queried.outcome === "ok" ? `apples: ${utf8.decode(queried.value.answer)}` : queried.message,
);

close();
