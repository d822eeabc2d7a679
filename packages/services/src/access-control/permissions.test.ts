/** Tests that the table of RBAC requirements has no default. */
import { KV } from "@raftarium/protocol/etcd";
import { expect, test } from "vitest";
import { authRequirementOf } from "./permissions.ts";

test("a method without an RBAC requirement cannot be served", () => {
  expect(() => authRequirementOf({ ...KV.method.put, localName: "added" })).toThrow("cannot serve");
});
