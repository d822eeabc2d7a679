/** Tests how hosts are added to the exemptions from a proxy. */
import { expect, test } from "vitest";
import { exemptFromProxy } from "./no-proxy.ts";

test.each([
  [{ no_proxy: "a" }, {}],
  [{ ALL_PROXY: "p" }, { no_proxy: "node", NO_PROXY: "node" }],
  [
    { https_proxy: "p", NO_PROXY: "node,a" },
    { no_proxy: "node,a", NO_PROXY: "node,a" },
  ],
  [
    { HTTP_PROXY: "p", no_proxy: "a", NO_PROXY: "b", no_grpc_proxy: "c" },
    { no_proxy: "a,node", NO_PROXY: "b,node", no_grpc_proxy: "c,node" },
  ],
  [
    { grpc_proxy: "p", no_proxy: "*" },
    { no_proxy: "*", NO_PROXY: "*", no_grpc_proxy: "*,node" },
  ],
])("exempting a host in the environment %j sets %j", (env, expected) => {
  expect(exemptFromProxy(["node"], env)).toEqual(expected);
});
