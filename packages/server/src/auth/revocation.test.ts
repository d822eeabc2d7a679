/** Tests the effect of each auth change on the calls of every kind of credential. */
import type { DescMethod, DescMethodBiDiStreaming } from "@bufbuild/protobuf";
import { Metadata, status as Status, type ServiceError } from "@grpc/grpc-js";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream } from "@raftarium/grpc/testing/streams";
import { ERRORS, bytesOf, encodeCommand, encodePut, type AuthRequest } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { OPERATOR_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { ObserverService } from "@raftarium/protocol/observer";
import type { ServerStreamCall } from "@raftarium/protocol/rpc";
import { Authenticator } from "@raftarium/services";
import { NODE_LOOP } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test } from "vitest";
import type { ServerHost } from "../services/host.ts";
import { UNSIGNED_JWT } from "../testing/auth.ts";
import { serveScriptedNode } from "../testing/scripted-node.ts";
import { createCryptography } from "./cryptography.ts";

type Change = Omit<AuthRequest, "kind">;

const key = bytesOf("e/1");
const OPERATOR_KEY = "the-operator-key";

/** The settings of the node for each kind of credential. All but the operator key stand for ann. */
const CREDENTIALS = {
  "built-in token": {},
  JWT: { jwt: UNSIGNED_JWT },
  certificate: { certifiedName: () => "ann" },
  "operator key": { operatorKey: OPERATOR_KEY },
} satisfies Record<string, Partial<ServerHost>>;
type Credential = keyof typeof CREDENTIALS;

const addRoot = (user: string): Change[] => [
  { action: "add-user", user, secret: "hash" },
  { action: "grant-role", user, role: "root" },
];

const CHANGES = {
  "another user's new password": [{ action: "set-password", user: "root", secret: "new" }],
  "a new password": [{ action: "set-password", user: "ann", secret: "new" }],
  "a new signing key": [{ action: "disable" }, { action: "enable", secret: "second" }],
  "a revoked role": [{ action: "revoke-role", user: "ann", role: "root" }],
  "a deleted user": [{ action: "delete-user", user: "ann" }],
  "a new user of the same name": [{ action: "delete-user", user: "ann" }, ...addRoot("ann")],
} satisfies Record<string, Change[]>;

/** Names a response or an error. */
function classify(message: string, code?: Status): string {
  if (code === Status.UNAVAILABLE && /authenticate and open/.test(message)) return "reopen";
  const names: Record<string, string> = {
    "": "ok",
    [ERRORS.oldLogin.message]: "old",
    [ERRORS.permissionDenied.message]: "denied",
    [ERRORS.emptyUser.message]: "anonymous",
    "etcdserver: invalid auth token": "invalid",
  };
  return names[message] ?? message;
}

const classifyError = ({ details, code }: ServiceError): string => classify(details, code);

/** Opens a stream of each kind, applies the changes, and returns what the credential gets next. */
async function observeOutcomes(credential: Credential, changes: readonly Change[]) {
  const host: Partial<ServerHost> = CREDENTIALS[credential];
  const node = await serveScriptedNode(1, host);
  onTestFinished(() => node[Symbol.asyncDispose]());
  const apply = (command: Uint8Array) =>
    node.applyNext(node.machine.withPrincipal("cluster", command));
  const change = (each: Change) => apply(encodeCommand({ kind: "users", ...each }));
  [...addRoot("root"), ...addRoot("ann")].forEach(change);
  change({ action: "enable", secret: "first" });
  apply(encodePut(key, bytesOf("old")));

  const metadata = new Metadata();
  const issuer = new Authenticator(node.machine, {
    crypto: createCryptography(),
    loop: NODE_LOOP,
    jwt: host.jwt,
  });
  if (credential === "operator key") metadata.set(OPERATOR_HEADER, OPERATOR_KEY);
  else if (credential !== "certificate")
    metadata.set(TOKEN_HEADER, issuer.issueToken(node.machine.users().get("ann")!));

  let observed: ServerStreamCall<unknown, object>;
  const observe = (call: typeof observed): void => void (observed = call).write({});
  node.services.serve(ObserverService, { observe, getProcess() {}, listCommands() {} });

  const open = async (method: DescMethod, request: object) => {
    const call = callBidiStream(node.client, method as DescMethodBiDiStreaming, { metadata });
    onTestFinished(() => call.on("error", () => {}).cancel());
    if (method.methodKind === "server_streaming") call.end(request as never);
    else call.write(request as never);
    const responses = (call as AsyncIterable<{ cancelReason?: string }, never>)[
      Symbol.asyncIterator
    ]();
    const next = (): Promise<string> =>
      responses.next().then(({ value }) => classify(value.cancelReason ?? ""), classifyError);
    expect(await next()).toBe("ok");
    return { call, next };
  };
  const streams = [
    await open(Watch.method.watch, { requestUnion: { case: "createRequest", value: { key } } }),
    await open(Election.method.observe, { name: bytesOf("e") }),
    await open(Lease.method.leaseKeepAlive, { ID: 7n }),
    await open(ObserverService.method.observe, {}),
  ];

  changes.forEach(change);
  apply(encodePut(key, bytesOf("new")));
  streams[2]!.call.write({ ID: 7n });
  observed!.write({});
  const calls = [
    callUnary(node.client, KV.method.range, { key }, { metadata }),
    callUnary(node.client, Lease.method.leaseGrant, { TTL: 60n }, { metadata }),
  ].map((call) => call.then(() => "ok", classifyError));
  return (await Promise.all([...calls, ...streams.map(({ next }) => next())])).join(" ");
}

/**
 * The outcomes are those of a new Range and a new LeaseGrant, and of an open Watch, election Observe,
 * LeaseKeepAlive and observer stream. As in etcd, any auth change outdates a JWT for new requests on
 * keys, and a lease without keys needs no permission.
 */
test.each<[keyof typeof CHANGES, Credential, string]>([
  ["another user's new password", "built-in token", "ok ok ok ok ok ok"],
  ["another user's new password", "JWT", "old ok ok ok ok ok"],
  ["another user's new password", "certificate", "ok ok ok ok ok ok"],
  ["a new password", "built-in token", "invalid invalid reopen reopen reopen old"],
  ["a new password", "JWT", "old old reopen reopen reopen old"],
  ["a new password", "certificate", "ok ok ok ok ok ok"],
  ["a new signing key", "built-in token", "invalid invalid reopen reopen reopen invalid"],
  ["a new signing key", "JWT", "old ok ok ok ok ok"],
  ["a new signing key", "certificate", "ok ok ok ok ok ok"],
  ["a revoked role", "built-in token", "denied ok denied denied ok denied"],
  ["a revoked role", "JWT", "old ok denied denied ok denied"],
  ["a revoked role", "certificate", "denied ok denied denied ok denied"],
  ["a deleted user", "built-in token", "invalid invalid old old old old"],
  ["a deleted user", "JWT", "old old old old old old"],
  ["a deleted user", "certificate", "anonymous anonymous old old anonymous old"],
  ["a new user of the same name", "built-in token", "invalid invalid old reopen reopen old"],
  ["a new user of the same name", "JWT", "old old old reopen reopen old"],
  ["a new user of the same name", "certificate", "ok ok old ok ok old"],
])("after %s, the outcomes for a %s are: %s", async (change, credential, outcomes) => {
  expect(await observeOutcomes(credential, CHANGES[change])).toBe(outcomes);
});

test.each(Object.entries(CHANGES))("%s does not affect the operator key", async (_, changes) => {
  expect(await observeOutcomes("operator key", changes)).toBe("ok ok ok ok ok ok");
});
