/** Tests that the core refuses values of the wrong type before they change its state. */
import { expect, test } from "vitest";
import { bytes, command, leader, only, optionsFor, recovered } from "../test/driver.ts";
import { createRaft, type Input } from "./index.ts";
import { append } from "./testing/messages.ts";

const throughJson = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value)) as Value;
const proposal = (data: unknown) => ({
  kind: "propose",
  proposals: [
    { id: 1, data: bytes("a") },
    { id: 2, data },
  ],
});
const received = (message: object, from: unknown = 2) => ({ kind: "message", from, message });
const APPEND = append(2, [1, 1], [command(2, 2)]);

test.each([
  ["a proposal's data to be a Uint8Array, got a string", proposal("add 15")],
  ["a proposal's data to be a Uint8Array, got [object Uint16Array]", proposal(Uint16Array.of(300))],
  ["a received entry's data to be a Uint8Array", received(throughJson(APPEND))],
  ["a received chunk's data to be a Uint8Array", received({ type: "install-snapshot", data: {} })],
  ["a snapshot chunk's data to be a Uint8Array", { kind: "snapshot-chunk", data: "state" }],
  ["the sender's id to be a number, got a string", received(APPEND, "2")],
])("the core is unchanged and usable after the error: expected %s", (text, input) => {
  const node = leader();
  const before = node.raft.status();
  expect(() => node.step(input as Input)).toThrow(text);
  expect(node.raft.status()).toEqual(before);
  expect(only(node.propose("b"), "proposal-accepted")).toHaveLength(1);
});

test("recovered entries must have bytes", () => {
  const options = optionsFor(1, { recovered: throughJson(recovered(1, [command(1, 1)])) });
  expect(() => createRaft(options)).toThrow("a recovered entry's data to be a Uint8Array");
});

test("the error for an id that is a string names its type", () => {
  expect(() => createRaft(optionsFor(1, { id: "1" as never }))).toThrow("from 1 up, got a string");
});
