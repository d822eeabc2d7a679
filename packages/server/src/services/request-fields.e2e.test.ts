/**
 * Checks that no field of an etcd request is silently ignored. The fields come from the proto
 * descriptors, so a new field fails this test until it is classified in
 * `testing/request-fields.ts`. Each example is sent to a fresh node with and without the field, and
 * the outcomes are compared.
 */
import { fromJson, toJson } from "@bufbuild/protobuf";
import type { DescField, DescMessage, DescMethod, JsonObject, JsonValue } from "@bufbuild/protobuf";
import type { ServiceError } from "@grpc/grpc-js";
import { bytesOf, encodeCommand, textOf, type Command } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { Cluster, Maintenance, Watch, type WatchResponse } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream, callServerStream } from "@raftarium/grpc/testing/streams";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { PasswordHasher } from "../auth/passwords.ts";
import {
  FIELD_CLASSIFICATIONS,
  type FieldClassification,
  type FieldTestSetup,
} from "../testing/request-fields.ts";
import { serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";
import { KV_SERVICES } from "@raftarium/services";

/** A scrypt hash of "old", with the lowest cost. */
const HASH_OF_OLD = "$scrypt$N=2,r=1,p=1$c2FsdA$H-lh0QWSQTKrM87_Sgfq37w_q93EzzdtFrkCLoO8xpU";
const UNKNOWN_ENUM_VALUE = 99;
const PROGRESS_INTERVAL_MS = 600_000;

interface Example {
  readonly method: DescMethod;
  readonly field: DescField;
  readonly key: string;
  readonly decision: FieldClassification | undefined;
  /** Wraps the nested message that contains the field in a complete request. */
  readonly embed: (message: JsonObject) => JsonObject;
}

function* examplesOf(
  method: DescMethod,
  message: DescMessage = method.input,
  embed: Example["embed"] = (request) => request,
  visited = new Set([message]),
): Generator<Example> {
  for (const field of message.fields) {
    const general = `${message.name}.${field.name}`;
    const key =
      `${method.name} ${general}` in FIELD_CLASSIFICATIONS ? `${method.name} ${general}` : general;
    const decision = FIELD_CLASSIFICATIONS[key];
    yield { method, field, key, decision, embed };
    if (field.message === undefined || visited.has(field.message)) continue;
    visited.add(field.message);
    const embedChild = (child: JsonObject): JsonObject =>
      embed({ ...decision?.base, [field.jsonName]: field.fieldKind === "list" ? [child] : child });
    yield* examplesOf(method, field.message, embedChild, visited);
  }
}

const EXAMPLES = [...KV_SERVICES, Cluster, Maintenance]
  .flatMap((service): DescMethod[] => service.methods)
  .flatMap((method) => [...examplesOf(method)]);

function titled(example: Example): [string, Example] {
  const { method, field } = example;
  return [`${method.name}: ${field.parent.name}.${field.name}`, example];
}

// Fake the interval timers, which drive the progress notifications of watches.
beforeAll(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterAll(() => void vi.useRealTimers());

test("every request field is classified in FIELD_CLASSIFICATIONS, and DECISIONS lists no unknown field", () => {
  expect(new Set(EXAMPLES.map(({ key }) => key))).toEqual(
    new Set(Object.keys(FIELD_CLASSIFICATIONS)),
  );
});

test.for(EXAMPLES.map(titled))("%s", async ([, example]) => {
  const { kind, value } = example.decision!;
  const without = await baselineOf(example);
  const withField = await outcomeOf(example, value);
  let found: FieldClassification["kind"] = "implemented";
  if (withField.error !== null) found = "rejected";
  else if (withField.text === without.text) found = "redundant";
  expect(found, withField.error ?? "").toBe(kind);
  if (kind !== "implemented") expect(without.error).toBe(null);
});

test.for(EXAMPLES.filter(({ field }) => field.enum !== undefined).map(titled))(
  "%s rejects an unknown enum value, unless etcd defines its effect",
  async ([, example]) => {
    const isList = example.field.fieldKind === "list";
    const outcome = await outcomeOf(example, isList ? [UNKNOWN_ENUM_VALUE] : UNKNOWN_ENUM_VALUE);
    const { unknownValue } = example.decision!;
    if (unknownValue === undefined) expect(outcome.error).not.toBe(null);
    else expect(outcome).toEqual(await outcomeOf(example, unknownValue.actsAs));
  },
);

interface Outcome {
  readonly error: string | null;
  readonly text: string;
}

const baselines = new Map<string, Outcome>();

/** Returns the outcome without the field. Many fields of a method share that request. */
async function baselineOf(example: Example): Promise<Outcome> {
  const { base, setup } = example.decision!;
  const key = JSON.stringify([example.method.toString(), example.embed(base), setup]);
  const known = baselines.get(key);
  if (known !== undefined) return known;
  const without = await outcomeOf(example);
  // Check that the outcome is deterministic. Otherwise a difference caused by the field would prove
  // nothing.
  expect(await outcomeOf(example)).toEqual(without);
  baselines.set(key, without);
  return without;
}

/** Sends the example to a fresh node. The text covers the response and the node's state afterward. */
async function outcomeOf({ method, field, decision, embed }: Example, value?: JsonValue) {
  const { base, setup } = decision!;
  const request = embed(value === undefined ? base : { ...base, [field.jsonName]: value });
  const message = fromJson(method.input, request);
  await using node = await serveScriptedNode(1, {
    clusterMs: () => 0,
    onTimeAdvance: () => () => undefined,
    diskFull: () => setup === "full-disk",
    requestTimeoutMs: () => 60_000,
  });
  for (const command of fixture(setup)) node.machine.apply(encodeCommand(command), 1);
  node.addresses[1] = "127.0.0.1:1";
  node.learners = [4];
  node.active = [1, 2, 3, 4];
  const effects: unknown[] = [];
  node.onChange = (change) => effects.push(change);
  node.onRead = (done) => {
    if (!effects.includes("ReadIndex")) effects.push("ReadIndex");
    done({ kind: "ready", index: 0 });
  };
  let error: string | null = null;
  const responses = await send(node, method, message).then(
    (all) => all.map((response) => toJson(method.output, response as never)),
    (reason: ServiceError) => void (error = reason.details),
  );
  const text = JSON.stringify([responses, effects, await stateOf(node)], (name, part: unknown) => {
    if (name === "token") return "a token";
    if (part instanceof Uint8Array) return textOf(part);
    return typeof part === "bigint" ? String(part) : part;
  });
  return { error: error as string | null, text };
}

/**
 * Returns the commands that set up the store. The keys `a` to `c` differ in value order, version,
 * lease and revisions, and two elections have leaders.
 */
function fixture(setup: FieldTestSetup | undefined): Command[] {
  const put = (key: string, value: string, lease = 0n): Command => ({
    kind: "put",
    key: bytesOf(key),
    value: bytesOf(value),
    lease,
  });
  const all = { key: bytesOf("a"), rangeEnd: bytesOf("z") };
  const kind = "users";
  const commands: Command[] = [
    { kind: "lease-grant", id: 7n, ttl: 100 },
    { kind: "lease-grant", id: 8n, ttl: 200 },
    put("a", "4"), // This put creates revision 2.
    put("b", "2", 7n),
    put("c", "0"),
    put("a", "3"),
    put("c", "1"),
    put("tasks/8", "bob", 8n),
    put("jobs/7", "ann", 7n), // This put creates revision 8.
    { kind, action: "add-user", user: "root", secret: HASH_OF_OLD },
    { kind, action: "grant-role", user: "root", role: "root" },
    { kind, action: "add-user", user: "ann", secret: HASH_OF_OLD },
    { kind, action: "add-role", role: "idle" },
    { kind, action: "add-role", role: "reader" },
    { kind, action: "grant-permission", role: "reader", permission: { access: "read", ...all } },
    { kind, action: "grant-role", user: "ann", role: "reader" },
  ];
  if (setup === "auth-enabled") commands.push({ kind, action: "enable", secret: "secret" });
  if (setup === "large-revision") {
    const puts = ["a", "b", "c"].map((key) => put(key, "x".repeat(800_000)));
    commands.push(...puts, { kind: "delete-range", ...all }); // The delete creates revision 12.
  }
  return commands;
}

async function stateOf({ machine, leaderId }: ServedNode): Promise<unknown[]> {
  const users = machine.users();
  const all = machine.range({ kind: "range", key: new Uint8Array(1), rangeEnd: new Uint8Array(1) });
  const passwords = new PasswordHasher();
  const accounts = users.names().map(async (name) => {
    const user = users.get(name)!;
    // Hashes have a random salt, so they are compared by the passwords that they accept.
    const accepts = (password: string) => passwords.verify(password, user, () => false);
    return [name, user.roles, await accepts(""), await accepts("new")];
  });
  return [
    leaderId,
    machine.stats().compactedRevision,
    all.ok &&
      all.response.kvs.map(({ key, value, version, lease }) => [key, value, version, lease]),
    [...machine.leases().all()].map(({ id, ttl }) => [id, ttl]),
    users.roles().map((role) => [role, users.permissionsOf(role)]),
    await Promise.all(accounts),
  ];
}

async function send(node: ServedNode, method: DescMethod, request: object): Promise<unknown[]> {
  const { client } = node;
  if (method === Watch.method.watch) return watch(node, request);
  if (method.methodKind === "unary") {
    return [await callUnary(client, method as never, request as never)];
  }
  const call =
    method.methodKind === "server_streaming"
      ? callServerStream(client, method as never, request as never)
      : callBidiStream(client, method as never).end(request as never);
  const responses: unknown[] = [];
  for await (const response of call) {
    responses.push(response);
    if (method === Election.method.observe) break;
  }
  return responses;
}

/**
 * Sends the request on a watch stream that already has a watch with id 5, and collects all
 * resulting responses.
 */
async function watch({ client }: ServedNode, request: object): Promise<WatchResponse[]> {
  const { method } = Watch;
  const call = callBidiStream(client, method.watch);
  const write = (json: JsonObject) => call.write(fromJson(method.watch.input, json));
  const markerId = 6;
  write({ createRequest: { key: btoa("unused"), watchId: 5 } });
  call.write(request);
  write({ createRequest: { key: btoa("unused"), watchId: markerId } });
  const responses: WatchResponse[] = [];
  let isMarked = false;
  for await (const response of call as AsyncIterable<WatchResponse>) {
    if (response.cancelReason !== "") {
      throw Object.assign(new Error(), { details: response.cancelReason });
    }
    // The progress response comes after all events.
    if (isMarked && response.watchId === -1n) break;
    if (response.watchId !== BigInt(markerId)) responses.push(response);
    else {
      isMarked = true;
      vi.advanceTimersByTime(PROGRESS_INTERVAL_MS);
      write({ progressRequest: {} });
    }
  }
  return responses;
}
