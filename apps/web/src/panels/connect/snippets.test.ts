/** Tests for the addresses in the client code snippets. */
import { expect, test } from "vitest";
import { SNIPPETS, EXAMPLE_PROGRAMS } from "./snippets.ts";

const addresses = ["127.0.0.1:9001", "127.0.0.1:9002"];

test.each([...SNIPPETS, ...EXAMPLE_PROGRAMS])(
  "the $name snippet contains only this cluster's addresses",
  (snippet) => {
    const named = snippet.text(addresses).match(/127\.0\.0\.1:\d+/g);
    // The curl command uses a single node.
    expect(named).toEqual(snippet.name === "HTTP" ? addresses.slice(0, 1) : addresses);
  },
);

test("the etcdctl snippet disables the proxy only for nodes on other hosts", () => {
  const { text } = SNIPPETS.find(({ name }) => name === "etcdctl")!;
  expect(text(addresses)).toContain("\netcdctl put");
  expect(text(["node1.example:7101"])).toContain("\nNO_PROXY='*' etcdctl put");
});
