/** Client code snippets and complete example programs that connect to the cluster. */
import election from "../../../../../examples/your-own-program/election.go?raw";
// oxlint-disable-next-line import/default -- ?raw imports the source text
import lock from "../../../../../examples/your-own-program/lock.ts?raw";
import watch from "../../../../../examples/your-own-program/watch.py?raw";

export interface Snippet {
  readonly name: string;
  /** The setup command or dependency that the snippet requires. Empty if none needs to be shown. */
  readonly prerequisite: string;
  /** Returns the snippet's text for the given `host:port` addresses. */
  readonly text: (addresses: readonly string[]) => string;
  /** The file to save the snippet in, and the command to run it. Omitted for shell commands. */
  readonly saved?: { readonly file: string; readonly run: string };
}

const quoted = (addresses: readonly string[], before = ""): string =>
  addresses.map((address) => `"${before}${address}"`).join(", ");

/** etcdctl bypasses a proxy by itself only for loopback. */
function etcdctl(addresses: readonly string[]): string {
  const prefix = addresses.every((address) => address.startsWith("127.")) ? "" : "NO_PROXY='*' ";
  return `export ETCDCTL_ENDPOINTS=${addresses.join(",")}\n${prefix}etcdctl put fruit pear`;
}

/**
 * The Go snippet. Like the other languages' snippets, it writes a key every second and survives the
 * crash of any node.
 */
const go = (addresses: readonly string[]): string => `package main

import (
	"context"
	"log"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

func main() {
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{${quoted(addresses)}},
		DialOptions: []grpc.DialOption{grpc.WithNoProxy()},
	})
	if err != nil {
		log.Fatal(err)
	}
	for range time.Tick(time.Second) {
		answer, err := client.Put(context.Background(), "fruit", "pear")
		log.Println(answer, err)
	}
}
`;

/** The Python client accepts only one endpoint, so the snippet implements failover itself. */
const python = (addresses: readonly string[]): string => `import asyncio
import itertools

import aetcd


async def main():
    for endpoint in itertools.cycle([${quoted(addresses)}]):
        host, port = endpoint.rsplit(":", 1)
        try:
            async with aetcd.Client(host, int(port), options={"grpc.enable_http_proxy": 0}) as client:
                while True:
                    print(await client.put(b"fruit", b"pear"))
                    await asyncio.sleep(1)
        except aetcd.ClientError as error:
            print(error)


asyncio.run(main())
`;

const nodeJs = (addresses: readonly string[]): string => `import { Etcd3 } from "etcd3";

const client = new Etcd3({
  hosts: [${quoted(addresses)}],
  grpcOptions: { "grpc.enable_http_proxy": 0 },
});
setInterval(async () => {
  try {
    const { header } = await client.put("fruit").value("pear");
    console.log("revision", header.revision);
  } catch (error) {
    console.log(error.message);
  }
}, 1000);
`;

const java = (addresses: readonly string[]): string => `import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;

public class Main {
  public static void main(String[] args) throws InterruptedException {
    var client = Client.builder().endpoints(${quoted(addresses, "http://")}).build();
    var key = ByteSequence.from("fruit".getBytes());
    var value = ByteSequence.from("pear".getBytes());
    for (; ; Thread.sleep(1000)) {
      client.getKVClient().put(key, value).whenComplete((answer, error) ->
          System.out.println(error == null ? "revision " + answer.getHeader().getRevision() : error));
    }
  }
}
`;

export const SNIPPETS: readonly Snippet[] = [
  {
    name: "etcdctl",
    prerequisite: "",
    text: etcdctl,
  },
  {
    name: "Go",
    prerequisite: "go mod init fruit && go get go.etcd.io/etcd/client/v3",
    text: go,
    saved: { file: "main.go", run: "go run main.go" },
  },
  {
    name: "Python",
    prerequisite: "pip install aetcd",
    text: python,
    saved: { file: "main.py", run: "python3 main.py" },
  },
  {
    name: "Node.js",
    prerequisite: "npm install etcd3",
    text: nodeJs,
    // Use .mjs, because .js and .ts default to CommonJS in a new package.
    saved: { file: "main.mjs", run: "node main.mjs" },
  },
  {
    name: "Java",
    prerequisite: "io.etcd:jetcd-core:0.8.5",
    text: java,
    saved: { file: "Main.java", run: "java -cp 'lib/*' Main.java" },
  },
  {
    name: "HTTP",
    prerequisite: "",
    // The JSON gateway takes base64. These values encode "fruit" and "pear".
    text: ([first = ""]) =>
      `curl --noproxy '*' http://${first}/v3/kv/put --data '{"key": "ZnJ1aXQ=", "value": "cGVhcg=="}'`,
  },
];

/** Matches the default `pnpm dev` addresses in the source of an example. */
const DEFAULT_ADDRESSES = /"127\.0\.0\.1:7101"(?:, "127\.0\.0\.1:\d+")+/;

const withAddresses = (source: string) => (addresses: readonly string[]) =>
  source.replace(DEFAULT_ADDRESSES, () => quoted(addresses));

export const EXAMPLE_PROGRAMS: readonly Snippet[] = [
  {
    name: "election",
    prerequisite: "go mod init election && go get go.etcd.io/etcd/client/v3",
    text: withAddresses(election),
    saved: { file: "election.go", run: "go run election.go" },
  },
  {
    name: "watch",
    prerequisite: "pip install aetcd",
    text: withAddresses(watch),
    saved: { file: "watch.py", run: "python3 watch.py" },
  },
  {
    name: "lock",
    prerequisite: "",
    text: withAddresses(lock),
    saved: { file: "lock.mts", run: "node lock.mts" },
  },
];
