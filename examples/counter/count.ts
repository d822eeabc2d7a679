/** Proposes a command to the node that counter.yaml configures, and then queries the counter. */
import { bytesOf, connectNodes, textOf } from "raftarium/client";

const { client, close } = connectNodes([process.argv[2] ?? "127.0.0.1:7201"]);

const added = await client.propose({ command: bytesOf("add apples 3") });
console.log(added.outcome === "ok" ? textOf(added.value.result) : added.message);

const queried = await client.query({ question: bytesOf("apples") });
console.log(queried.outcome === "ok" ? `apples: ${textOf(queried.value.answer)}` : queried.message);

close();
